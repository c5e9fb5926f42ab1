/// Why a cluster is down.
package enum DownReason: UInt8, Sendable, CaseIterable {
    /// Its home got no heartbeat for the time to live.
    case missedBeats = 0
    /// Its home is dead, or forgotten, or not known here.
    case nodeDead = 1
    /// Its home left the mesh.
    case left = 2
    /// It is a block of shards, and nothing proves that all of them are connected.
    case disconnected = 3

    /// Whether only its node is known to be gone, so that it is shown as "not heard".
    package var isOfNode: Bool { self == .nodeDead || self == .left }

    /// `down_reason` of `/v1/fleets`.
    package var label: String {
        switch self {
        case .missedBeats: "missed beats"
        case .nodeDead: "node dead"
        case .left: "left"
        case .disconnected: "not connected"
        }
    }
}
