/// How this node takes entries from peers, and how two nodes find the differences between their maps
/// (docs/internals/protocol.md, Reconciliation).
extension Node {
    /// Takes an entry that a peer sent.
    mutating func mergeEntry(_ entry: Entry, isReconciliation: Bool, into outbox: inout Outbox) {
        // In a mass start, most of what arrives is known already, and needs no check.
        if replica.holds(entry) || isObsolete(entry) { return }
        guard isCredible(entry) else { return electorate.keepIfEarly(entry) }
        guard takeShare(for: entry), replica.merge(entry, at: wall) else { return }
        if catchUp.wasSynchronised || rush.hasBegun { prober.strain.onEntry(at: now) }
        outbox.events.append(.entry(entry))
        if belongsOnDisk(entry) { outbox.persist.append(PersistRequest(change: .entry(entry), token: nil)) }
        if !isReconciliation || catchUp.isSynchronised {
            enqueue(.entry(entry.key), Electorate.reads(entry.key.space) ? .entry : .relayed)
        }
        learn(from: entry, into: &outbox)
    }

    /// Whether an entry proves what it claims.
    func isCredible(_ entry: Entry) -> Bool {
        // An entry that changes nothing needs no check of its signature.
        if let known = replica.entry(entry.key), !entry.wins(over: known) { return true }
        switch entry.key.space {
        case Candidacy.space:
            guard Candidacy(entry).map({ electorate.isUseful($0, view) }) ?? false else { return false }
        case VoterSetEntry.space:
            return electorate.isProven(entry, replica)
        case .notices:
            // Only the member itself writes its notice, and a forgotten member has none.
            let member = entry.stamp.writer
            guard entry.key == .notice(of: member),
                table.find(member).map({ table[$0].record.state != .forgotten }) ?? true
            else { return false }
        default: break
        }
        if entry.key.space.isSigned { return configuration.voting == nil || entry.isSigned }
        return entry.key.space.isAttested && isAttested(entry.key, entry.payload)
    }

    /// Counts a new entry for its writer's host. Dead and unknown writers count as one host.
    /// - Returns: false if the share of that host is used up.
    private mutating func takeShare(for entry: Entry) -> Bool {
        guard replica.isHalfFull, entry.key.space.isSigned, replica.entry(entry.key) == nil else {
            return true
        }
        if let reserved = configuration.reservedSpace {
            return entry.key.space == reserved || replica.entryCount < Limits.unreservedEntriesMax
        }
        func host(of writer: NodeID) -> Address {
            let record = table.find(writer).map { table[$0].record }
            guard let record, record.state.isLiving else { return Address(high: 0, low: 0, port: 0) }
            return record.gossip.host
        }
        return shares.take(
            host(of: entry.stamp.writer), at: now,
            replica.countsByWriter.map { (host(of: $0.key), $0.value) })
    }

    /// Whether an entry from a peer belongs on this disk. The candidacies and notices of others do not,
    /// because peers send them again at any time.
    func belongsOnDisk(_ entry: Entry) -> Bool {
        (entry.key.space != Candidacy.space && entry.key.space != .notices) || entry.stamp.writer == own.id
    }

    /// Compares the map with the fingerprint in a peer's ack. Only the node that sent the ping does so.
    /// Otherwise both would begin a reconciliation.
    mutating func compare(
        _ ack: Ack, with peer: NodeID, at address: Address, into outbox: inout Outbox
    ) {
        if ack.fingerprint == replica.fingerprint {
            catchUp.foundNoDifference(at: now)
            electorate.noteSameMap(peer)
        } else if electorate.foreigners.contains(peer) {
            if !catchUp.isSynchronised, electorate.foreigners.areAllOthers(in: table) {
                catchUp.foundOnlyForeigners()
            }
        } else if catchUp.mayReconcile(
            every: configuration.timing.reconcilePeriod, hasNews: isNewsUnderWay, at: now)
        {
            catchUp.reconcile(at: now)
            // The ack also brought a clock, by which tombstones may have expired.
            refreshTombstones()
            guard ack.fingerprint != replica.fingerprint else {
                return compare(ack, with: peer, at: address, into: &outbox)
            }
            askForProofs(at: address, into: &outbox)
            deliver(records(of: Reconciler.opening(replica.index), for: address), to: address, into: &outbox)
            catchUp.foundDifference(hasNews: isNewsUnderWay)
            startCatchingUp()
        }
    }

    /// Asks for the next voter sets first. Without them, this node refuses what later voters attested.
    mutating func askForProofs(at address: Address, into outbox: inout Outbox) {
        let missing = electorate.missingProofs
        guard !missing.isEmpty else { return }
        var request = ReconciliationAnswer()
        request.want = Want(keys: missing)
        deliver(records(of: request, for: address), to: address, into: &outbox)
    }

    mutating func answer(_ ranges: Ranges, from address: Address) -> [Record] {
        records(of: Reconciler.answer(ranges, index: replica.index, rotation: rotation()), for: address)
    }

    mutating func answer(_ items: Items, from address: Address) -> [Record] {
        records(of: Reconciler.answer(items, index: replica.index, rotation: rotation()), for: address)
    }

    mutating func answer(_ want: Want, from address: Address) -> [Record] {
        records(of: Reconciler.answer(want, index: replica.index), for: address)
    }

    private mutating func rotation() -> Int { Int(truncatingIfNeeded: random.next() >> 1) }

    private mutating func records(of answer: ReconciliationAnswer, for address: Address) -> [Record] {
        if answer.isEmpty { return [] }
        var records: [Record] = answer.ranges.map { .ranges($0) } + answer.items.map { .items($0) }
        if let want = answer.want { records.append(.want(want)) }
        if paths.needsSmallDatagrams(to: address) { records = records.flatMap(\.smallParts) }
        records += answer.send.lazy.compactMap { contents(of: $0) }
        return records
    }

    /// Packs records into datagrams, as far as the quota allows. The next comparison finds the rest.
    mutating func deliver(_ records: [Record], to address: Address, into outbox: inout Outbox) {
        var next = 0
        while next < records.count {
            // The lower half of the quota is for news, which nobody knows yet.
            guard link.gossip.isHalfFull else {
                link.overQuota()
                return
            }
            var datagram = datagramWithLineage(to: address, flags: .reconciliation, in: &outbox)
            let lineageCount = datagram.count
            while next < records.count, datagram.append(records[next], in: &outbox) { next += 1 }
            // A record that fits into no datagram should not be in the map. It must not cause an endless
            // loop.
            if datagram.count == lineageCount {
                next += 1
            } else {
                finishGossip(datagram, in: &outbox)
            }
        }
    }

    private func contents(of keyHash: UInt64) -> Record? {
        if keyHash == own.id.keyHash { return .member(own) }
        if let position = table.find(keyHash: keyHash) {
            var record = table[position].record
            if record.state == .suspect { record.state = .alive }
            return .member(record)
        }
        return replica.publishedEntry(keyHash: keyHash).flatMap {
            isInRush && $0.key.space == .notices ? nil : .entry($0)
        }
    }
}
