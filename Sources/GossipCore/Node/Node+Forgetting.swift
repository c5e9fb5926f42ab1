/// Forgotten members, and the tombstones that keep them from returning by hearsay (INV-6).
extension Node {
    static let sweepPeriod = Instant.Span.seconds(60)
    /// A node keeps every tombstone for at least an hour of its run, even an expired one. That is long enough
    /// to hear the clocks of others after a start, and to correct a wrong clock. Peers never hear of an
    /// expired tombstone.
    private static let tombstoneHoldMin = Instant.Span.seconds(3_600)
    private static let dayMilliseconds: UInt64 = 86_400_000

    /// Forgets a member that is dead, left, or not heard in this run. A living member would refute it at once.
    mutating func forget(_ member: NodeID, into outbox: inout Outbox) {
        guard let position = table.find(member) else { return }
        let state = table[position].record.state
        guard state == .dead || state == .left || !table[position].isVerified else { return }
        makeTombstone(position, into: &outbox)
    }

    private mutating func makeTombstone(_ position: Int, into outbox: inout Outbox) {
        let forgottenAt = commonTime
        change(position, into: &outbox) { slot in
            slot.record.state = .forgotten
            slot.record.forgottenAt = forgottenAt
            slot.isVerified = true
        }
        enqueue(.member(table[position].record.id), .urgent)
    }

    /// Runs once a minute. Members that have been gone for long become forgotten, and expired tombstones are
    /// dropped.
    mutating func sweep(into outbox: inout Outbox) {
        schedule[.sweep] = now + Self.sweepPeriod
        refreshTombstones()
        let time = commonTime
        let patience = Instant.Span.seconds(Limits.leftHours * 3_600)
        var expired: [NodeID] = []
        for position in 0..<table.count {
            let state = table[position].record.state
            guard state >= .dead else { continue }
            let held = now - table[position].since
            // Nodes without a majority forget no dead member, so they keep dialling until the partition heals.
            let isLongDead =
                state == .dead && held >= .seconds(Limits.deadHours * 3_600) && voting.isVoter
                && voting.hasMajority
                && !voting.voters.contains(table[position].record.id)
            if state == .left && held >= patience || isLongDead {
                makeTombstone(position, into: &outbox)
            } else if held >= Self.tombstoneHoldMin, isExpired(table[position].record, at: time) {
                expired.append(table[position].record.id)
            }
        }
        for id in expired { drop(id, into: &outbox) }
    }

    /// Leaves expired tombstones out of the fingerprint, and counts the others in. So nodes with the same
    /// mesh time have equal maps, whether or not they still hold an expired tombstone.
    mutating func refreshTombstones() {
        let time = commonTime
        for slot in table.slots where slot.record.state == .forgotten {
            let isExpired = isExpired(slot.record, at: time)
            if isExpired { replica.exclude(slot.record.id) } else { replica.include(slot.record) }
        }
    }

    /// Whether a record is an expired tombstone. A node that does not hold it takes it from nobody.
    func isExpired(_ record: MemberRecord) -> Bool {
        record.state == .forgotten && isExpired(record, at: commonTime)
    }

    private func isExpired(_ record: MemberRecord, at time: WallTime) -> Bool {
        guard record.state == .forgotten else { return false }
        let age = time.milliseconds.subtractingReportingOverflow(record.forgottenAt.milliseconds)
        return !age.overflow && age.partialValue >= UInt64(Limits.tombstoneDays) * Self.dayMilliseconds
    }
}
