import GossipCore

/// What a bot reports about its connection to Discord (docs/reference/shard-states.md).
package enum GatewayState: Hashable, Sendable {
    case starting
    case connected
    case disconnected(CloseCode?)
    /// A watchdog reports this for the bot, with the time since its last sign of life.
    case hung(seconds: UInt16)

    package var closeCode: CloseCode? { if case .disconnected(let code) = self { code } else { nil } }
}

/// The code with which a gateway connection was closed.
package struct CloseCode: Hashable, Sendable {
    package let number: UInt16

    /// - Returns: nil outside the range of WebSocket close codes.
    package init?(_ number: UInt64) {
        guard (1_000...4_999).contains(number) else { return nil }
        self.number = UInt16(number)
    }

    /// Stands for a ban of the host's address from Discord's REST API. Discord closes no connection with it.
    package static let banned = 3_429

    package var isBan: Bool { number == Self.banned }

    /// Whether Discord would refuse any other process of the bot in the same way.
    package var isFatal: Bool { number == 4_004 || (4_010...4_014).contains(number) }
}

/// `kind 1 | close code or seconds, varint`
extension GatewayState {
    func write(to writer: inout PayloadWriter) {
        let (kind, detail): (UInt8, UInt16) =
            switch self {
            case .starting: (1, 0)
            case .connected: (2, 0)
            case .disconnected(let code): (3, code?.number ?? 0)
            case .hung(let seconds): (4, seconds)
            }
        writer.byte(kind)
        writer.varint(UInt64(detail))
    }

    /// For a tail that goes on after the state.
    static func write(_ state: GatewayState?, to writer: inout PayloadWriter) {
        guard let state else { return writer.fixed([0, 0]) }
        state.write(to: &writer)
    }

    /// - Returns: nil at the end of the bytes, and for other kinds. Kind 0 says "no state".
    init?(from reader: inout PayloadReader) {
        guard let kind = reader.byte(), let detail = reader.varint() else { return nil }
        switch kind {
        case 1: self = .starting
        case 2: self = .connected
        case 3: self = .disconnected(CloseCode(detail))
        case 4: self = .hung(seconds: UInt16(clamping: detail))
        default: return nil
        }
    }
}
