package import GossipCore
package import NIOCore
import NIOPosix
import SystemPackage

/// Binds the UDP port, with socket options for fast reading.
package enum GossipPort {
    /// Datagrams per call of `recvmmsg`; 8 was the fastest in measurements.
    static let readBatch = 8
    /// More than the largest valid datagram. A longer one is cut off and cannot be decrypted.
    static let slotBytes = 2_048
    /// The kernel's buffer while the loop is busy, for about a thousand datagrams. The kernel may grant less.
    static let kernelBytes: Int32 = 1 << 20

    /// The system's reason why a port cannot be bound.
    package static func reason(_ error: any Error) -> String {
        (error as? IOError).map { "\(Errno(rawValue: $0.errnoCode))" } ?? "\(error)"
    }

    package static func bind(_ address: Address, on loop: any EventLoop) -> EventLoopFuture<any Channel> {
        let bootstrap = DatagramBootstrap(group: loop)
            .channelOption(.datagramVectorReadMessageCount, value: readBatch)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: readBatch * slotBytes)
            )
            .channelOption(.socketOption(.so_rcvbuf), value: SocketOptionValue(kernelBytes))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(GossipSocket())
                }
            }
        // Not by name: the resolver refuses `::` while the host has no IPv6 address.
        do {
            return bootstrap.bind(to: try SocketAddress(ipAddress: address.ip, port: Int(address.port)))
        } catch {
            return loop.makeFailedFuture(error)
        }
    }
}
