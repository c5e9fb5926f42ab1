import Membership
import Operations

/// The documents that are rendered once for each picture and shared by all readers.
enum DocumentKind: Int, CaseIterable, Sendable {
    case view, fleets, members, targets, shards, shardStatus

    /// - Parameter chronicle: for documents that contain times of changes.
    func render(_ assessment: Assessment, _ chronicle: Chronicle) -> JSONWriter {
        let picture = assessment.picture
        return switch self {
        case .view: ViewDocument.render(picture)
        case .fleets: FleetsDocument.render(picture)
        case .members: MembersDocument.render(picture)
        case .targets: TargetsDocument.render(picture)
        case .shards: chronicle.shards(as: assessment)
        case .shardStatus: ShardStatusDocument.render(picture, ShardGate.defaultApplication)
        }
    }
}

extension Chronicle {
    fileprivate func shards(as assessment: Assessment) -> JSONWriter {
        observe(assessment)
        let observation = observation
        return ShardsDocument.render(observation, cursor: cursor(observation.picture.version), since: nil)
    }
}
