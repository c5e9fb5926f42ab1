/// A datagram that is being read. The node answers it after it has read all of its news.
private struct Arrival {
    var sender: NodeID
    var source: Address
    var isReconciliation: Bool
    var lineage: Lineage?
    var ping: Ping?
    /// An ack that answers an open question of this node.
    var freshAck: Ack?
    /// The answers to all its questions about the map. They share datagrams.
    var answers: [Record] = []
}

/// How datagrams are read and answered.
extension Node {
    mutating func receive(
        _ bytes: UnsafeMutableRawBufferPointer, from source: Address, into outbox: inout Outbox
    ) {
        guard var reader = link.open(bytes, from: source, at: now) else { return }
        if let key = link.otherKey {
            let isFormer = configuration.keyring.isFormer(key)
            let message = isFormer ? firstMessage(in: &reader) : nil
            outbox.events.append(.otherKey(key, from: reader.sender, at: source, message: message))
            // A node that was shut out still has such a key.
            if isFormer { return link.dropFormerKey(from: source, at: now) }
        }
        guard reader.sender != own.id else { return readOtherBoot(&reader, at: source, into: &outbox) }
        paths.onDatagram(from: source, reader.flags)
        var arrival = Arrival(
            sender: reader.sender, source: source, isReconciliation: reader.flags.contains(.reconciliation))
        while let record = reader.next() { take(record, &arrival, into: &outbox) }
        // Its later records may have given this node another lineage than the sender's.
        if !arrival.answers.isEmpty, electorate.trust(in: arrival.lineage) != .membershipOnly {
            deliver(arrival.answers, to: source, into: &outbox)
        }
        // Only the ack of an open ping proves that a member from the disk is there. Anything else may be a replay from before
        // this start, which the replay window cannot know (INV-9).
        if arrival.freshAck != nil { verify(arrival.sender, into: &outbox) }
        // The answer leaves after the news was read, so that it can carry a refutation.
        if let ping = arrival.ping {
            // Padding never makes the answer larger than the question.
            let isPadded = reader.flags.contains(.padded) && bytes.count == Limits.datagramBytesMax
            answer(ping, from: arrival.sender, at: source, isPadded: isPadded, into: &outbox)
        }
        if let ack = arrival.freshAck {
            meshTime.note(ack.clockMinutes, of: arrival.sender, at: now)
            onProbeAck(ack, from: arrival.sender)
            compare(ack, with: arrival.sender, at: source, into: &outbox)
        }
    }

    /// The first message of the domain in a datagram.
    private mutating func firstMessage(in reader: inout RecordReader) -> [UInt8]? {
        while let record = reader.next() {
            switch record {
            case .message(let bytes): return bytes
            case .sealedMessage(let message): return link.open(message, from: reader.sender)
            default: break
            }
        }
        return nil
    }

    private mutating func take(_ record: Record, _ arrival: inout Arrival, into outbox: inout Outbox) {
        let sender = arrival.sender
        guard isAccepted(record, arrival, into: &outbox) else { return }
        switch record {
        case .ping(let ping):
            // Only one question in a datagram is answered, so that answers never outnumber questions.
            if arrival.ping == nil { arrival.ping = ping }
        case .ack(let ack):
            if acknowledged(ack, by: sender, into: &outbox) { arrival.freshAck = ack }
            onCheckAck(ack, from: sender, into: &outbox)
        case .pingRequest(let request):
            relay(request, for: arrival.source, into: &outbox)
        case .nack(let nack):
            prober.countNack(nack)
        case .indirectAck(let ack):
            acknowledged(ack)
        case .suspect(let accusation):
            handleSuspicion(accusation, into: &outbox)
        case .dead(let accusation):
            handleDeath(accusation, into: &outbox)
        case .member(let offered):
            mergeRecord(offered, from: sender, isReconciliation: arrival.isReconciliation, into: &outbox)
        case .entry(let entry):
            mergeEntry(entry, isReconciliation: arrival.isReconciliation, into: &outbox)
        case .ranges(let ranges):
            arrival.answers += answer(ranges, from: arrival.source)
        case .items(let items):
            arrival.answers += answer(items, from: arrival.source)
        case .want(let want):
            arrival.answers += answer(want, from: arrival.source)
        case .message(let bytes):
            outbox.events.append(.message(from: sender, bytes, isProven: configuration.voting == nil))
        case .sealedMessage(let message):
            guard let bytes = link.open(message, from: sender) else { return }
            outbox.events.append(.message(from: sender, bytes, isProven: true))
        case .voting(let bytes):
            withElectorate(into: &outbox) { electorate, mesh in
                electorate.receive(bytes, from: sender, mesh)
            }
        case .lineage(let lineage):
            arrival.lineage = lineage
            electorate.noteLineage(lineage, of: sender, isMember: table.find(sender) != nil)
        case .call(let call):
            let source = arrival.source
            withElectorate(into: &outbox) { electorate, mesh in electorate.answer(call, to: source, mesh) }
        case .candidacy(let answer):
            withElectorate(into: &outbox) { electorate, mesh in
                electorate.noteAnswer(answer, from: sender, at: mesh.now)
            }
        case .affiliation(let answer):
            electorate.noteAffiliation(answer, of: sender)
        case .boot: break  // Only another boot of the sender needs it.
        }
    }

    /// Whether this node takes a record from a sender of this lineage.
    private mutating func isAccepted(
        _ record: Record, _ arrival: Arrival, into outbox: inout Outbox
    ) -> Bool {
        switch record {
        case .ping, .ack, .pingRequest, .nack, .indirectAck, .suspect, .dead, .member, .voting, .lineage,
            .call,
            .candidacy, .affiliation, .boot:
            return true
        case .entry(let entry) where electorate.trust(in: arrival.lineage) == .votersOnly:
            return entry.key.space == Candidacy.space || entry.key.space == VoterSetEntry.space
        case .message, .sealedMessage:
            return electorate.trust(in: arrival.lineage) == .all
        case .ranges, .items:
            guard electorate.trust(in: arrival.lineage) == .membershipOnly else { return true }
            // Tell a node that begins to compare that the lineages differ.
            if let own = electorate.lineage { send(.lineage(own), to: arrival.source, into: &outbox) }
            return false
        case .entry, .want:
            return electorate.trust(in: arrival.lineage) != .membershipOnly
        }
    }
}
