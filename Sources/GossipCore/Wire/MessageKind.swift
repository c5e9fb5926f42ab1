/// The part for which a message between nodes is meant. Each has a range of first bytes (docs/internals/protocol.md).
package enum MessageKind: Sendable {
    case numbers, reports, following, shards, groupKeys, history, onsets, extras

    /// - Returns: nil for a message of a later release.
    package init?(of message: [UInt8]) {
        guard let first = message.first else { return nil }
        switch first {
        case 0...31: self = .numbers
        case 32...47: self = .reports
        case 48...63: self = .following
        case 64...127: self = .shards
        case 128...143: self = .groupKeys
        case 144...159: self = .history
        case 160...175: self = .onsets
        case 176...191: self = .extras
        default: return nil
        }
    }
}
