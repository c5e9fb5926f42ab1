/// How this node changes its address, and checks the paths to its peers (docs/reference/network.md).
extension Node {
    /// The pings of these checks bypass the failure detector, because a lost one must not make anybody a suspect.
    private enum Check: UInt64 {
        case fingerprint = 1
        case small, fullSize, link
    }

    package var networkFaults: NetworkFaults {
        var faults = NetworkFaults()
        faults.isUnreachable = paths.reachability.isUnreachable(at: now)
        faults.hiddenPeers = paths.seeds.hiddenPeers(at: now).filter { peer, address in
            table.find(peer).map { table[$0].record.gossip != address } ?? false
        }
        guard !isAlone else { return faults }
        faults.narrowPeer = paths.test.isNarrow ? paths.test.peer : nil
        faults.stalledPeer = paths.sync.stalledPeer
        faults.cutRegion = paths.link.cutRegion
        return faults
    }

    /// Announces new addresses under a higher incarnation, so that they replace the old ones everywhere.
    mutating func advertise(_ gossip: Address, http: Address?, into outbox: inout Outbox) {
        guard own.state == .alive, (gossip, http) != (own.gossip, own.http) else { return }
        (own.gossip, own.http, own.incarnation) = (gossip, http, own.incarnation.next)
        signOwn()
        replica.include(own)
        outbox.persist.append(PersistRequest(change: .incarnation(own.incarnation), token: nil))
        enqueue(.member(own.id), .urgent)
        paths.reachability.reset()
    }

    /// Runs once a protocol period. It sends nothing while the maps agree.
    mutating func checkPaths(into outbox: inout Outbox) {
        if let peer = paths.sync.peer {
            if !isPeer(peer) { paths.sync.stop() }
            if paths.sync.onPeriod() { send(.fingerprint, to: peer, into: &outbox) }
        }
        if let peer = paths.test.peer {
            if !isPeer(peer) { paths.test.stop() }
            if paths.test.onPeriod() { send(.small, to: peer, into: &outbox) }
        }
        if let region = paths.link.region {
            let peers = aliveMembers { $0 == region }.shuffled(using: &random)
            if peers.isEmpty { return paths.link.stop() }
            paths.link.onRound()
            for place in 0..<LinkWatch.pingsPerRound {
                send(.link, to: peers[place % peers.count], into: &outbox)
            }
        }
    }

    /// The members that are alive, of the regions that fit. O(n).
    func aliveMembers(inRegion isFit: (String) -> Bool) -> [NodeID] {
        table.slots.indices.filter { table[$0].shownState == .alive && isFit(table[$0].record.region) }
            .map { table[$0].record.id }
    }

    /// The region of a member, unless it is this node's.
    func foreignRegion(of member: NodeID) -> String? {
        table.find(member).map { table[$0].record.region }.flatMap { $0 == own.region ? nil : $0 }
    }

    /// Learns from the answer to an ordinary probe or dial.
    mutating func onProbeAck(_ ack: Ack, from peer: NodeID) {
        guard isPeer(peer) else { return }
        paths.reachability.onAck(at: now)
        paths.sync.onComparison(with: peer, difference: ack.fingerprint &- replica.fingerprint)
    }

    /// Learns from an ack if it answers one of the checks.
    mutating func onCheckAck(_ ack: Ack, from peer: NodeID, into outbox: inout Outbox) {
        switch Check(rawValue: ack.challenge &- configuration.boot.high) {
        case .fingerprint where peer == paths.sync.peer:
            if paths.sync.onCheck(difference: ack.fingerprint &- replica.fingerprint) {
                paths.test.start(with: peer)
            }
        case .small where peer == paths.test.peer && link.gossip.allows(Limits.datagramBytesMax):
            for _ in 0..<paths.test.onSmallAck() { send(.fullSize, to: peer, into: &outbox) }
        case .fullSize where peer == paths.test.peer: paths.test.stop()
        case .link where foreignRegion(of: peer) == paths.link.region: paths.link.stop()
        default: break
        }
    }

    /// Whether a member is living and belongs to this mesh.
    private mutating func isPeer(_ id: NodeID) -> Bool {
        guard let position = table.find(id) else { return false }
        return table[position].record.state.isLiving && !electorate.foreigners.contains(id)
    }

    private mutating func send(_ check: Check, to peer: NodeID, into outbox: inout Outbox) {
        guard let position = table.find(peer) else { return }
        var datagram = datagram(
            to: table[position].record.gossip, flags: check == .fullSize ? .padded : [], in: &outbox)
        datagram.append(ping(configuration.boot.high &+ check.rawValue, low: peer.low), in: &outbox)
        if check == .fullSize { datagram.pad(in: &outbox) }
        finishGossip(datagram, in: &outbox)
    }
}
