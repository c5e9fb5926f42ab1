/// Why a cluster is down.
package enum DownReason: UInt8, Sendable, CaseIterable {
    /// Its home got no heartbeat for the time to live.
    case missedBeats = 0
    /// Its home is dead, or forgotten, or not known here.
    case nodeDead = 1
    /// Its home left the mesh.
    case left = 2

    /// `down_reason` of `/v1/fleets`.
    package var label: String {
        switch self {
        case .missedBeats: "missed beats"
        case .nodeDead: "node dead"
        case .left: "left"
        }
    }
}
