import NIOCore
import NIOHTTP1

/// Sets up each connection with NIO's HTTP/1.1 handlers and an `ExchangeHandler`.
struct ViewerChannel: Sendable {
    let responder: Responder

    func setup(_ channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            var limits = NIOHTTPDecoderLimitConfiguration()
            limits.maxHeaderFieldSize = ViewerLimits.headerFieldBytesMax
            limits.maxHeaderListSize = ViewerLimits.headerListBytesMax
            limits.maxHeaderFieldCount = ViewerLimits.headerFieldsMax
            let pipeline = channel.pipeline.syncOperations
            if let certificate = responder.configuration.certificate {
                try pipeline.addHandler(certificate.handler())
            } else if let peers = responder.configuration.peers {
                try pipeline.addHandler(HandshakeDetector(peers))
            }
            try pipeline.addHandler(ShutdownHandler())
            try pipeline.configureHTTPServerPipeline(
                withPipeliningAssistance: true, withErrorHandling: true, withOutboundHeaderValidation: true,
                withEncoderConfiguration: .init(), withDecoderLimitConfiguration: limits)
            if responder.configuration.isOwnerOnly, !SocketOwner.isTrusted(channel) {
                return try pipeline.addHandler(OtherUserHandler())
            }
            try pipeline.addHandler(ExchangeHandler(responder: responder, remote: channel.remoteAddress))
        }
    }
}
