import AgentSettings
import GossipCore
import GossipRuntime
import NIOCore
import NIOPosix

/// Binds the ports before anything else starts, so that a port in use is a clear error.
enum PortCheck {
    /// Binds the HTTP port and releases it again. It accepts no connections: a client that connects in between is reset
    /// at once instead of waiting for an answer.
    /// - Returns: the address; port 0 is replaced by the one that the system chose.
    static func http(_ address: Address, on group: any EventLoopGroup) async throws(Failure) -> Address {
        do {
            let channel = try await ServerBootstrap(group: group)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .serverChannelOption(.autoRead, value: false)
                .bind(host: address.ip, port: Int(address.port)).get()
            let port = channel.localAddress?.port ?? Int(address.port)
            try await channel.close()
            return address.withPort(UInt16(clamping: port))
        } catch {
            throw failure(.http, address, error)
        }
    }

    static func gossip(_ address: Address, on loop: any EventLoop) async throws(Failure) -> any Channel {
        do {
            return try await GossipPort.bind(address, on: loop).get()
        } catch {
            throw failure(.gossip, address, error)
        }
    }

    private static func failure(_ setting: Setting, _ address: Address, _ error: any Error) -> Failure {
        .failed("Cannot bind \(setting.flag) \(address): \(GossipPort.reason(error)).")
    }
}
