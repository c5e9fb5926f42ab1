import GossipCore
import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Where a `GossipSocket` delivers.
protocol DatagramReceiver: AnyObject {
    func handle(_ input: Input)
    /// Ends a batch of datagrams.
    func finish()
    func socketClosed()
}

/// The UDP socket. It reads through NIO, but calls `sendto` itself.
///
/// NIO closes a datagram channel when a send fails, for example with EPERM (a firewall rule) or ENETUNREACH (an
/// interface went down). A gossip node must survive both. With `sendto` a failed datagram is only lost, as any datagram
/// may be.
final class GossipSocket: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    /// Datagrams that arrive before the driver is attached are dropped.
    private weak var driver: (any DatagramReceiver)?
    private var descriptor: Int32 = -1
    private var isIPv6 = false

    /// Connects the bound channel with the driver. Call it on the loop.
    func attach(_ driver: any DatagramReceiver, channel: any Channel) throws {
        isIPv6 = channel.localAddress?.protocol == .inet6
        descriptor =
            try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable {
                (handle: NIOBSDSocket.Handle) in handle
            } ?? -1
        self.driver = driver
    }

    func channelInactive(context: ChannelHandlerContext) {
        descriptor = -1
        driver?.socketClosed()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        guard let driver, let address = Address(envelope.remoteAddress) else { return }
        envelope.data.withUnsafeReadableBytes { bytes in
            // Only this datagram uses this part of the read buffer, so it may be overwritten. Asking NIO for mutable
            // bytes would copy the whole buffer.
            driver.handle(.datagram(UnsafeMutableRawBufferPointer(mutating: bytes), from: address))
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        driver?.finish()
        context.fireChannelReadComplete()
    }

    /// Ignored: single datagrams often fail, for example when a port is closed.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}

    /// Sends all datagrams without waiting. If the socket buffer is full, the rest is lost. Call it on the loop.
    func send(_ outbox: Outbox) {
        guard descriptor >= 0 else { return }
        outbox.bytes.withUnsafeBytes { bytes in
            for datagram in outbox.datagrams {
                let part = UnsafeRawBufferPointer(rebasing: bytes[datagram.range])
                _ = SocketAddressBytes(datagram.to, isIPv6: isIPv6)?.withPointer { address, length in
                    sendto(descriptor, part.baseAddress, part.count, 0, address, length)
                }
            }
        }
    }
}
