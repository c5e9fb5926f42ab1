/// The part of a resize's state that the pool's register keeps.
enum ResizePhase: Hashable, Sendable {
    case steady
    case stepwise(from: Int)
    case live(from: Int)

    init(from formerShards: Int?, isLive: Bool) {
        self = formerShards.map { isLive ? .live(from: $0) : .stepwise(from: $0) } ?? .steady
    }

    var formerShards: Int? {
        switch self {
        case .steady: nil
        case .stepwise(let former), .live(let former): former
        }
    }

    var isLive: Bool { if case .live = self { true } else { false } }
}

/// The state of a resize at its coordinator, with all transitions (docs/internals/resizing.md).
struct ResizeState: Sendable {
    enum Stage: Hashable, Sendable {
        case steady
        /// The bots of the `moving` groups were told to stop, and their new shards are not all held yet.
        case stepwise(moving: Set<Int>)
        case live
        /// The register is about to say `steady`, so all grants are of the new count.
        case ending(wasLive: Bool)
    }

    private(set) var counts = ShardCounts(current: 0)
    private(set) var stage = Stage.steady {
        didSet {
            precondition((stage == .steady) == (counts.former == nil), "only a resize has two counts")
            precondition(moving.allSatisfy { $0 < counts.groups }, "groups belong to the present counts")
        }
    }

    var isLive: Bool { stage == .live || stage == .ending(wasLive: true) }
    var isEnding: Bool { if case .ending = stage { true } else { false } }
    var moving: Set<Int> { if case .stepwise(let moving) = stage { moving } else { [] } }

    /// Only a decision of the voters begins a resize, turns it back, changes its mode, or ends it.
    mutating func onDecision(shards: Int, _ phase: ResizePhase, generation: UInt8) {
        let next = ShardCounts(current: shards, former: phase.formerShards, generation: generation)
        let isSame = next == counts
        counts = next
        stage =
            switch phase {
            case .steady: .steady
            // The request to end it may still be decided.
            case _ where isSame && isEnding: .ending(wasLive: phase.isLive)
            case .stepwise: .stepwise(moving: isSame ? moving : [])
            case .live: .live
            }
    }

    mutating func onGroupStopped(_ group: Int) {
        precondition(stage == .stepwise(moving: moving), "only a stepwise resize stops bots")
        stage = .stepwise(moving: moving.union([group]))
    }

    mutating func onGroupHeld(_ group: Int) {
        precondition(moving.contains(group), "the group was stopped before")
        stage = .stepwise(moving: moving.subtracting([group]))
    }

    mutating func onAllMoved() { stage = .ending(wasLive: isLive) }
}
