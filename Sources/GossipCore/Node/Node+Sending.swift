/// How datagrams are built and sent.
extension Node {
    // Methods that run for each datagram are `mutating`, even if they only read. Otherwise Swift would give
    // them a copy of the node: 2.7 KB, and sometimes its references.

    /// Begins a datagram.
    mutating func datagram(
        to address: Address, flags: PrologueFlags = [], in outbox: inout Outbox
    ) -> DatagramBuilder {
        DatagramBuilder(
            to: address, from: own.id, flags: flags.union(paths.flags),
            isSmall: paths.needsSmallDatagrams(to: address), in: &outbox)
    }

    /// Begins a datagram that carries a part of the map.
    mutating func datagramWithLineage(
        to address: Address, flags: PrologueFlags = [], in outbox: inout Outbox
    ) -> DatagramBuilder {
        var datagram = datagram(to: address, flags: flags, in: &outbox)
        appendLineage(to: &datagram, in: &outbox)
        return datagram
    }

    /// Adds the lineage to which the rest of a datagram belongs.
    mutating func appendLineage(to datagram: inout DatagramBuilder, in outbox: inout Outbox) {
        if let lineage = electorate.status.lineage { datagram.append(.lineage(lineage), in: &outbox) }
    }

    /// Finishes a datagram of gossip, dialling or reconciliation, and counts it against their quota.
    mutating func finishGossip(_ datagram: consuming DatagramBuilder, in outbox: inout Outbox) {
        let bytes = link.finish(datagram, in: &outbox)
        link.gossip.spend(bytes)
    }

    /// Sends a message of the domain, within its quota.
    /// - Parameters:
    ///   - receiver: the member for which the message is sealed; nil if it is not known.
    ///   - key: a group key other than the usual one.
    mutating func send(
        _ message: [UInt8], to address: Address, for receiver: MemberRecord? = nil,
        under key: KeyHint? = nil,
        into outbox: inout Outbox
    ) {
        guard message.count <= Limits.messageBytesMax else { return }
        guard link.messages.allows(Limits.datagramBytesMax + Limits.packetOverheadBytes) else {
            link.overQuota()
            return
        }
        var datagram = datagramWithLineage(to: address, in: &outbox)
        let sealed = receiver.flatMap { link.seal(message, for: $0) }
        datagram.append(sealed.map { .sealedMessage($0) } ?? .message(message), in: &outbox)
        let bytes = link.finish(datagram, under: key, in: &outbox)
        link.messages.spend(bytes)
    }

    /// A ping. `low` is the low word of the target's id, or zero for any node.
    mutating func ping(_ challenge: UInt64, low: UInt64) -> Record {
        .ping(
            Ping(
                challenge: challenge, target: low, incarnation: own.incarnation,
                fingerprint: replica.fingerprint))
    }

    /// Answers a ping, and tells the sender what it should know about itself.
    mutating func answer(
        _ ping: Ping, from sender: NodeID, at source: Address, isPadded: Bool, into outbox: inout Outbox
    ) {
        guard ping.target == 0 || ping.target == own.id.low else { return }
        // A ping for any node went to the address of a seed, which need not be the advertised one.
        if ping.target != 0 { paths.reachability.reset() }
        var datagram = datagram(to: source, in: &outbox)
        datagram.append(
            .ack(
                Ack(
                    challenge: ping.challenge, incarnation: own.incarnation,
                    fingerprint: replica.fingerprint, clockMinutes: MeshTime.minutes(of: wall))),
            in: &outbox)
        if isPadded { datagram.pad(in: &outbox) }
        if let position = table.find(sender) {
            addCorrection(for: position, claiming: ping.incarnation, in: &datagram, &outbox)
        }
        if ping.target == 0 { introduce(to: sender, in: &datagram, &outbox) }
        fillUp(&datagram, in: &outbox)
        link.finish(datagram, in: &outbox)
    }

    /// Introduces this node and some others to a joiner. So a thousand joiners do not all depend on what one
    /// seed may send.
    private mutating func introduce(
        to joiner: NodeID, in datagram: inout DatagramBuilder, _ outbox: inout Outbox
    ) {
        datagram.append(.member(own), in: &outbox)
        // A joiner that knows no voters takes nothing else from the map.
        if let keyHash = electorate.foundingKeyHash, let entry = replica.publishedEntry(keyHash: keyHash) {
            appendLineage(to: &datagram, in: &outbox)
            datagram.append(.entry(entry), in: &outbox)
        }
        guard link.gossip.allows(datagram.room) else { return }
        let room = datagram.room
        ring.pick(Self.introductions, except: joiner, using: &random)
        for id in ring.picked {
            guard let position = table.find(id), table[position].record.state == .alive else { continue }
            datagram.append(.member(table[position].record), in: &outbox)
        }
        link.gossip.spend(room - datagram.room)
    }

    /// About as many as fit into a datagram.
    private static let introductions = 8

    /// Adds what a peer should know about itself: a suspicion (Lifeguard 3.3, the buddy system), or the
    /// record that this node holds, if that is newer than the peer's own or says that the peer is gone.
    private mutating func addCorrection(
        for position: Int, claiming incarnation: Incarnation, in datagram: inout DatagramBuilder,
        _ outbox: inout Outbox
    ) {
        let record = table[position].record
        if record.incarnation > incarnation || !record.state.isLiving {
            datagram.append(.member(record), in: &outbox)
        } else {
            addSuspicion(of: position, in: &datagram, &outbox)
        }
    }

    /// Adds the suspicion of a member, if there is one. Pings, acks and gossip to a suspect carry it, so that
    /// the suspect refutes soon (Lifeguard 3.3).
    mutating func addSuspicion(
        of position: Int, in datagram: inout DatagramBuilder, _ outbox: inout Outbox
    ) {
        guard let suspicion = table[position].suspicion else { return }
        let record = table[position].record
        datagram.append(
            .suspect(
                Accusation(
                    member: record.id, incarnation: record.incarnation,
                    by: suspicion.accusers.first ?? own.id)), in: &outbox)
    }

    /// Sends a record within the quota of voting.
    mutating func sendForVoting(_ record: Record, to address: Address, into outbox: inout Outbox) {
        let bytes =
            Limits.datagramBytesMax - DatagramBuilder.roomMax + Limits.packetOverheadBytes + record.frameBytes
        guard link.voting.allows(bytes) else { return link.overQuota() }
        link.voting.spend(bytes)
        send(record, to: address, into: &outbox)
    }

    /// Sends one record in a datagram of its own.
    mutating func send(_ record: Record, to address: Address, into outbox: inout Outbox) {
        var datagram = datagram(to: address, in: &outbox)
        datagram.append(record, in: &outbox)
        link.finish(datagram, in: &outbox)
    }
}
