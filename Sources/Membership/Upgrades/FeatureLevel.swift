/// Says which formats a node can read (docs/internals/formats.md). Each level includes all lower ones.
package struct FeatureLevel: Hashable, Comparable, Sendable {
    package let number: UInt8

    package init(_ number: UInt8) { self.number = number }

    /// The level of a node that announces none.
    package static let first = FeatureLevel(1)
    /// The level of this program.
    package static let current: FeatureLevel = Feature.allCases.map(\.level).max() ?? .first

    package static func < (left: FeatureLevel, right: FeatureLevel) -> Bool { left.number < right.number }
}

/// Something that nodes below a level cannot take part in. Operators see the raw value.
package enum Feature: String, CaseIterable, Sendable {
    case extensibleFormats = "extensible formats"
    case shardStates = "shard states"
    case pruning
    case history
    case actions
    case sharedProblems = "shared problems"
    case actionsInTurn = "actions in turn"
    case regions
    case calls
    case standbys
    case clusters
    case eventAges = "event ages in deploys"
    case comebacks
    case signs = "signs of a takeover"
    case canaries = "deploy generations and canaries"
    case stops = "stop and resume"
    case logs

    package var level: FeatureLevel {
        switch self {
        case .extensibleFormats, .shardStates, .pruning, .history, .actions: FeatureLevel(2)
        case .sharedProblems, .actionsInTurn, .regions, .calls, .standbys: FeatureLevel(3)
        case .clusters: FeatureLevel(4)
        case .eventAges, .comebacks, .signs: FeatureLevel(5)
        case .canaries, .stops, .logs: FeatureLevel(6)
        }
    }
}
