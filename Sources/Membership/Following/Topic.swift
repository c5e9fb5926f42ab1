import GossipCore
import Sharding

/// Something that a node can follow at another one.
enum Topic: Hashable, Sendable {
    /// The reports of all clusters, at a voter.
    case reports
    /// The table of a pool of shards, at its coordinator.
    case pool(ApplicationID)

    /// `1`, or `2 | application 8`
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .reports: writer.byte(1)
        case .pool(let application):
            writer.byte(2)
            writer.word64(application.number)
        }
    }

    init?(from reader: inout PayloadReader) {
        switch reader.byte() {
        case 1: self = .reports
        case 2:
            guard let number = reader.word64() else { return nil }
            self = .pool(ApplicationID(number: number))
        default: return nil
        }
    }
}
