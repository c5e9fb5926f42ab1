/// How news is spread, within the quotas (SWIM 4.1).
extension Node {
    /// How often this node sends an update: lambda * ceil(log10(n + 1)) times, where n includes this node.
    var sendLimit: Int {
        var digits = 1
        var power = 10
        while power < table.livingCount + 2 {
            digits += 1
            power *= 10
        }
        return configuration.timing.retransmitFactor * digits
    }

    /// If more updates than this wait, as after a mass start or a partition, each is sent only three times, so
    /// that the next ones are sent sooner. About one node in 20 misses it then (e^-3), and finds it by the
    /// fingerprint. The most urgent updates are sent as often as always.
    private static let backlog = 16
    private static let backlogSendLimit = 3

    /// The bytes that a full datagram takes from the quota.
    private static let packetBytesMax = Limits.datagramBytesMax + Limits.packetOverheadBytes

    /// In a rush, fewer and fuller datagrams carry the joins.
    private var roundPause: Instant.Span { configuration.timing.gossipPeriod * (isInRush ? 2 : 1) }

    /// Whether many nodes are joining (`Rush`).
    package var isInRush: Bool { rush.isOn(at: now) }

    /// Queues an update. It leaves at once if the last round was at least a gossip period ago. A node that is
    /// alone queues nothing, because later members find the news by reconciliation.
    mutating func enqueue(_ update: Update, _ urgency: Update.Urgency) {
        guard table.livingCount > 0, !rush.postpone(update, urgency, at: now) else { return }
        updates.enqueue(update, urgency: urgency.rawValue)
        if case .entry(let key) = update { handOn.enqueue(key, urgency: 0) }
        guard schedule[.gossip] == nil else { return }
        schedule[.gossip] = gossipedAt.map { max(now, $0 + roundPause) } ?? now
    }

    /// Passes on what a peer sent. A node that is still catching up does not pass on what it gets by
    /// reconciliation, because the others know that already.
    mutating func passOn(_ record: MemberRecord, isReconciliation: Bool) {
        guard !isReconciliation || catchUp.isSynchronised else { return }
        enqueue(.member(record.id), record.state == .alive ? .member : .urgent)
    }

    /// Whether maps may differ only because news is spreading.
    var isNewsUnderWay: Bool {
        hasNews || gossipedAt.map { now - $0 < configuration.timing.gossipPeriod * 4 } ?? false
    }

    mutating func gossip(into outbox: inout Outbox) {
        gossipedAt = now
        let peers = gossipPeers()
        // The ring and the random peers take turns, so that they share the quota.
        for turn in 0..<configuration.timing.gossipFanout {
            handOnEntries(into: &outbox)
            guard turn < peers.count, !updates.isEmpty, let position = table.find(peers[turn]) else {
                continue
            }
            var datagram = datagramWithLineage(to: table[position].record.gossip, in: &outbox)
            addSuspicion(of: position, in: &datagram, &outbox)
            if addUpdates(to: &datagram, in: &outbox) { finishGossip(datagram, in: &outbox) }
        }
        guard hasNews, table.livingCount > 0 else { return }
        let next = now + roundPause
        schedule[.gossip] =
            updates.hasWaiting(upTo: Update.Urgency.urgent.rawValue)
            ? next : max(next, link.gossip.ready(for: Self.packetBytesMax))
    }

    /// Sends a datagram of entries to the next member on the ring (RingCast; Voulgaris and van Steen 2007). Random peers make
    /// an entry spread fast, and the ring makes it reach everybody. So a node gets about two copies.
    private mutating func handOnEntries(into outbox: inout Outbox) {
        guard !handOn.isEmpty, link.gossip.allows(Self.packetBytesMax) else { return }
        let successor = ring.successor(of: own.id) { [table, foreigners = electorate.foreigners] id in
            table.find(id).map { table[$0].shownState == .alive } == true && !foreigners.contains(id)
        }
        guard let position = successor.flatMap({ table.find($0) }) else {
            return handOn = UpdateQueue(urgencies: 1, capacity: Limits.updatesMax)
        }
        var datagram = datagramWithLineage(to: table[position].record.gossip, in: &outbox)
        var isAdded = false
        while let key = handOn.take(upTo: 0) {
            guard let entry = replica.publishedEntry(keyHash: key.keyHash) else { continue }
            guard datagram.append(.entry(entry), in: &outbox) else {
                handOn.putBack()
                break
            }
            isAdded = true
        }
        handOn.settle { _ in 1 }
        if isAdded { finishGossip(datagram, in: &outbox) }
    }

    /// Fills the spare room of a ping or an ack with news (SWIM 4.1).
    mutating func fillUp(_ datagram: inout DatagramBuilder, in outbox: inout Outbox) {
        if updates.isEmpty { return }
        let room = datagram.room
        appendLineage(to: &datagram, in: &outbox)
        addUpdates(to: &datagram, in: &outbox)
        link.gossip.spend(room - datagram.room)
    }

    /// Adds waiting updates. Over quota, only the most urgent ones are added.
    /// - Returns: whether there was anything to add.
    @discardableResult
    private mutating func addUpdates(
        to datagram: inout DatagramBuilder, in outbox: inout Outbox
    ) -> Bool {
        let urgency: Update.Urgency = link.gossip.allows(Self.packetBytesMax) ? .relayed : .urgent
        var isAdded = false
        var misses = 0
        while datagram.room > Self.roomWorthFilling, let update = updates.take(upTo: urgency.rawValue) {
            guard let record = record(of: update) else {
                updates.remove(update)
                continue
            }
            if datagram.append(record, in: &outbox) {
                isAdded = true
            } else {
                updates.putBack()
                misses += 1
                // A smaller one may fit, but the search must end.
                if misses == 4 { break }
            }
        }
        let limit = sendLimit
        let lesserLimit = updates.count > Self.backlog ? min(limit, Self.backlogSendLimit) : limit
        updates.settle { urgency in
            switch Update.Urgency(rawValue: urgency) {
            case .urgent: limit
            case .member, .entry: lesserLimit
            case .relayed, nil: 1
            }
        }
        return isAdded
    }

    /// With less room than this, the queue is not searched. A suspicion or a death takes 36 bytes.
    private static let roomWorthFilling = 35

    /// The record to send for an update, as this node holds it now; nil if the update is out of date.
    private mutating func record(of update: Update) -> Record? {
        switch update {
        case .member(let id):
            if id == own.id { return .member(own) }
            guard let position = table.find(id) else { return nil }
            var record = table[position].record
            if record.state == .dead {
                return .dead(Accusation(member: id, incarnation: record.incarnation, by: own.id))
            }
            if record.state == .suspect { record.state = .alive }
            return .member(record)
        case .suspicion(let id, let accuser):
            guard let position = table.find(id), let suspicion = table[position].suspicion,
                suspicion.accusers.contains(accuser)
            else { return nil }
            let incarnation = table[position].record.incarnation
            return .suspect(Accusation(member: id, incarnation: incarnation, by: accuser))
        case .entry(let key):
            return replica.publishedEntry(keyHash: key.keyHash).map { .entry($0) }
        }
    }
}
