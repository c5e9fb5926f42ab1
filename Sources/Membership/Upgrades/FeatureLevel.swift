/// Says which formats a node can read (docs/formats.md). Each level includes all lower ones.
public struct FeatureLevel: Hashable, Comparable, Sendable {
    public let number: UInt8

    public init(_ number: UInt8) { self.number = number }

    /// The level of a node that announces none.
    public static let first = FeatureLevel(1)
    /// The level of this program.
    public static let current: FeatureLevel = Feature.allCases.map(\.level).max() ?? .first

    public static func < (left: FeatureLevel, right: FeatureLevel) -> Bool { left.number < right.number }
}

/// Something that nodes below a level cannot take part in. Operators see the raw value.
public enum Feature: String, CaseIterable, Sendable {
    case extensibleFormats = "extensible formats"
    case shardStates = "shard states"
    case pruning
    case history
    case actions

    public var level: FeatureLevel {
        switch self {
        case .extensibleFormats, .shardStates, .pruning, .history, .actions: FeatureLevel(2)
        }
    }
}
