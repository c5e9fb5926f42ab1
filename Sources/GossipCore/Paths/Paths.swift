/// What a node knows about the network between itself and its peers (docs/reference/network.md).
struct Paths: Sendable {
    var reachability: Reachability
    var seeds: SeedWatch
    var sync = SyncWatch()
    var test = PathTest()
    var link = LinkWatch()
    /// The peers whose last datagram asked for small ones.
    private var wantSmall: Set<Address> = []

    init(_ timing: Timing) {
        reachability = Reachability(period: timing.probePeriod)
        seeds = SeedWatch(dialPeriod: timing.dialPeriod)
    }

    mutating func onDatagram(from source: Address, _ flags: PrologueFlags) {
        if flags.contains(.wantsSmall) {
            // Peers that are still there ask again with their next datagram.
            if wantSmall.count >= Limits.membersMax { wantSmall.removeAll() }
            wantSmall.insert(source)
        } else if !wantSmall.isEmpty {
            wantSmall.remove(source)
        }
    }

    /// The flags for every datagram of this node.
    var flags: PrologueFlags { test.isNarrow ? .wantsSmall : [] }

    func needsSmallDatagrams(to address: Address) -> Bool {
        test.isNarrow || !wantSmall.isEmpty && wantSmall.contains(address)
    }
}

/// The faults of the network that a node has noticed.
package struct NetworkFaults: Hashable, Sendable {
    /// Whether peers answer this node, but do not reach it at its advertised address.
    package var isUnreachable = false
    /// Peers that answer only at another address than they advertise, with that address.
    package var hiddenPeers: [NodeID: Address] = [:]
    /// A peer with which only small datagrams can be exchanged.
    package var narrowPeer: NodeID?
    /// A region whose members live, but answer only through other nodes.
    package var cutRegion: String?
    /// A peer whose map stays different from this node's.
    package var stalledPeer: NodeID?

    package init() {}
}

extension Record {
    /// The same content in records that fit into a small datagram, if it can be split. Beside the lineage and the frame
    /// there is room for 464 bytes: 33 summaries of 14 bytes, or 58 keys.
    var smallParts: [Record] {
        func chunks<Element>(_ all: [Element], of size: Int) -> [[Element]] {
            stride(from: 0, to: all.count, by: size).map { Array(all[$0...].prefix(size)) }
        }
        switch self {
        case .ranges(let ranges):
            return chunks(ranges.summaries, of: 32).map { .ranges(Ranges(summaries: $0)) }
        case .want(let want): return chunks(want.keys, of: 56).map { .want(Want(keys: $0)) }
        default: return [self]
        }
    }
}
