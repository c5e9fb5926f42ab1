/// How this node learns about other members.
extension Node {
    /// Takes what the store held. There are no events, because the domain reads the members itself at its
    /// start.
    mutating func restore(_ restored: Restored) {
        replica.restoreClock(restored.entries.map(\.stamp))
        // What a node said under a key that it has lost is on its disk, and may be out of date.
        for stored in restored.entries where belongsOnDisk(stored) {
            guard let entry = signed(stored), !electorate.isForeign(entry) else { continue }
            if entry.key.space == Candidacy.space {
                guard let candidacy = Candidacy(entry), electorate.restore(candidacy, view) else { continue }
            }
            replica.restore(entry)
        }
        for stored in restored.members where stored.id != own.id && table.find(stored.id) == nil {
            guard table.count < Limits.membersMax else { break }
            if configuration.voting != nil, stored.proof.isEmpty {
                if stored.state < .left { contacts.unsigned.append(stored.gossip) }
                continue
            }
            var record = stored
            if record.state == .suspect { record.state = .alive }
            let isLiving = record.state.isLiving
            let position = table.append(
                MemberSlot(record: record, since: now, sinceWall: wall, isVerified: !isLiving))
            replica.include(record)
            if record.state < .left { catchUp.mayMissSomething() }
            if isLiving {
                ring.insert(record.id)
                contacts.add(stored: record.id)
                table.claimName(position)
            }
        }
        replica.include(own)
    }

    /// Signs an entry that version 0.3 wrote, where nobody signed.
    /// - Returns: nil if another node wrote it, which will send it again.
    private func signed(_ stored: Entry) -> Entry? {
        guard let key = configuration.voting?.key, stored.key.space.isSigned, stored.proof.isEmpty else {
            return stored
        }
        guard stored.stamp.writer == own.id else { return nil }
        var entry = stored
        entry.sign(by: key)
        return entry
    }

    /// A member from the store answered, so it is there.
    mutating func verify(_ member: NodeID, into outbox: inout Outbox) {
        guard let position = table.find(member), !table[position].isVerified else { return }
        change(position, into: &outbox) { $0.isVerified = true }
    }

    /// Merges a member's record that a peer sent.
    mutating func mergeRecord(
        _ offered: MemberRecord, from sender: NodeID, isReconciliation: Bool, into outbox: inout Outbox
    ) {
        if offered.id == own.id { return checkOwnRecord(offered, into: &outbox) }
        var offered = offered
        // A suspicion is sent separately, with its accuser.
        if offered.state == .suspect { offered.state = .alive }
        guard let position = table.find(offered.id) else {
            guard !isExpired(offered), hasRoom(for: offered), isCredible(offered),
                insert(offered, into: &outbox)
            else { return }
            // A newcomer gets the old members by reconciliation.
            if !isReconciliation || rush.isOn(at: now) { rush.onJoin(at: now) }
            passOn(offered, isReconciliation: isReconciliation)
            return
        }
        let held = table[position].record
        var merged = held
        if held.state == .suspect { merged.state = .alive }
        // This node did not hold the tombstone yet, so a wrong clock wrote it lately. It must not expire at
        // once.
        if held.state != .forgotten, isExpired(offered) { offered.forgottenAt = commonTime }
        guard merged.merge(offered), held.state.isLiving || hasRoom(for: merged) else { return }
        if merged.saysTheSame(as: held) {
            merged.proof = held.proof
        } else if !isCredible(merged) {
            return
        }
        if merged.isHearsay, held.state.isLiving, table[position].isVerified {
            return checkDeath(position, as: merged, by: sender, into: &outbox)
        }
        if held.state == .suspect, merged.state == .alive, merged.incarnation == held.incarnation {
            merged.state = .suspect
        }
        change(position, into: &outbox) { slot in
            slot.record = merged
            slot.isVerified = true
        }
        passOn(merged, isReconciliation: isReconciliation)
    }

    /// Checks a death of which this node heard nothing before. The news may be as old as a partition, or a lie. So a
    /// member that this node holds alive becomes a suspect first, and can refute. The peer's opinion counts as full
    /// confirmation.
    mutating func checkDeath(
        _ position: Int, as dead: MemberRecord, by sender: NodeID, into outbox: inout Outbox
    ) {
        if dead.incarnation > table[position].record.incarnation {
            change(position, into: &outbox) { slot in
                slot.record = dead
                slot.record.state = .alive
                slot.record.forgottenAt = WallTime(milliseconds: 0)
            }
        }
        suspect(dead.id, by: sender, into: &outbox)
        guard table[position].suspicion?.isDeadElsewhere == false else { return }
        table[position].suspicion?.isDeadElsewhere = true
        setTimer(position)
        probe(dead.id, for: .confirmation, into: &outbox)
    }

    /// Whether its IP address may have one more living member.
    private mutating func hasRoom(for record: MemberRecord) -> Bool {
        !record.state.isLiving || table.livingCount(at: record.gossip.host) < Limits.membersAtHostMax
    }

    /// - Returns: false if the table is full of living members.
    private mutating func insert(_ record: MemberRecord, into outbox: inout Outbox) -> Bool {
        if table.count >= Limits.membersMax {
            guard let evicted = table.evictionCandidate() else { return false }
            drop(evicted, into: &outbox)
        }
        let position = table.append(
            MemberSlot(record: record, since: now, sinceWall: wall, isVerified: true))
        changed(position, from: nil, shown: nil, into: &outbox)
        return true
    }

    /// Drops a member from the table, the map and the store.
    mutating func drop(_ id: NodeID, into outbox: inout Outbox) {
        guard table.find(id) != nil else { return }
        ring.remove(id)
        electorate.memberIsGone(id)
        table.remove(id)
        replica.exclude(id)
        removeEntries(of: id, into: &outbox)
        outbox.events.append(.memberDropped(id))
        outbox.persist.append(PersistRequest(change: .removeMember(id), token: nil))
    }

    /// Changes a member that this node holds. Every such change goes through here.
    mutating func change(_ position: Int, into outbox: inout Outbox, _ body: (inout MemberSlot) -> Void) {
        let former = table[position].record
        let shown = table[position].shownState
        body(&table[position])
        changed(position, from: former, shown: shown, into: &outbox)
    }

    /// Updates the other parts of the node after a member's record changed.
    private mutating func changed(
        _ position: Int, from former: MemberRecord?, shown formerShown: MemberState?,
        into outbox: inout Outbox
    ) {
        if table[position].record.state != .suspect { table[position].suspicion = nil }
        let record = table[position].record
        let shown = table[position].shownState
        // The notice of a forgotten member is removed with it. If the member returns, it writes a new one.
        if record.state == .forgotten { removeEntries(of: record.id, into: &outbox) }
        electorate.memberChanged()
        if shown != formerShown {
            table[position].since = now
            table[position].sinceWall = wall
        }
        // A suspicion does not change the version, and is not worth a write to the disk.
        if replica.include(record) {
            var durable = record
            if durable.state == .suspect { durable.state = .alive }
            outbox.persist.append(PersistRequest(change: .member(durable), token: nil))
        }
        let wasLiving = former?.state.isLiving ?? false
        if record.state.isLiving, !wasLiving {
            ring.insert(record.id)
            startProbing()
            startCatchingUp()
        } else if !record.state.isLiving, wasLiving {
            ring.remove(record.id)
            electorate.memberIsGone(record.id)
        }
        if shown != formerShown || former != record {
            outbox.events.append(.member(table[position].member.record, previous: formerShown))
        }
        if let former, former.name != record.name { table.releaseName(former.name, of: position) }
        if record.state.isLiving, !wasLiving || former?.name != record.name {
            claimName(position, into: &outbox)
        }
    }

    /// Claims a member's name, or reports that another living member has it.
    private mutating func claimName(_ position: Int, into outbox: inout Outbox) {
        let record = table[position].record
        let holder = own.name == record.name ? own : table.find(name: record.name).map { table[$0].record }
        if let holder, holder.id != record.id, holder.id == own.id || holder.state.isLiving {
            outbox.events.append(.nameConflict(holder.id, record.id))
            return
        }
        table.claimName(position)
    }
}
