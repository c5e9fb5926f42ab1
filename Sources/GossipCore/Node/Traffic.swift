/// The counters of a node since its start, for `/v1/status` and `/metrics`.
package struct Traffic: Hashable, Sendable {
    package var sentDatagrams: UInt64 = 0
    package var sentBytes: UInt64 = 0
    package var receivedDatagrams: UInt64 = 0
    package var receivedBytes: UInt64 = 0
    /// Indexed by `DropReason.rawValue`.
    package var dropped: [UInt64] = Array(repeating: 0, count: DropReason.allCases.count)

    package init() {}

    package subscript(reason: DropReason) -> UInt64 {
        get { dropped[reason.rawValue] }
        set { dropped[reason.rawValue] = newValue }
    }
}

/// Why a datagram was dropped, or not sent. A dropped datagram is never answered.
package enum DropReason: Int, CaseIterable, Sendable {
    case tooShort, tooLong, version, unknownKey, forged, replayed, malformed, ownEcho, quota

    /// The label in `/v1/status` and `/metrics`.
    package var label: String {
        switch self {
        case .tooShort: "too_short"
        case .tooLong: "too_long"
        case .version: "version"
        case .unknownKey: "unknown_key"
        case .forged: "forged"
        case .replayed: "replayed"
        case .malformed: "malformed"
        case .ownEcho: "own_echo"
        case .quota: "quota"
        }
    }
}
