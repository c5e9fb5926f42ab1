#if os(Linux) && canImport(Glibc)
    import Glibc
    import NIOCore
    import NIOPosix
    import TestTraits
    import Testing

    @testable import ViewerHTTP

    @Suite("The user at the other end of a connection", .realTime)
    struct SocketOwnerTests {
        @Test("Both ways find this user, and nobody once the socket is closed", .timeLimit(.minutes(3)))
        func owner() async throws {
            let loops = MultiThreadedEventLoopGroup.singleton
            let accepted = loops.next().makePromise(of: (any Channel).self)
            let server = try await ServerBootstrap(group: loops).childChannelOption(
                .allowRemoteHalfClosure, value: true
            )
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { accepted.succeed(channel) }
            }
            .bind(host: "127.0.0.1", port: 0).get()
            let address = try #require(server.localAddress)
            let client = try await ClientBootstrap(group: loops).connect(to: address).get()
            let connection = try await accepted.futureResult.get()
            defer { for channel in [server, connection] { channel.close(promise: nil) } }
            let peer = try #require(SocketOwner.End(client.localAddress))
            let own = try #require(SocketOwner.End(address))
            #expect(SocketOwner.isTrusted(connection))
            #expect(SocketOwner.findInTables(peer, to: own)?.user == geteuid())
            #expect(SocketOwner.findInTables(peer, to: own) == SocketOwner.find(peer, to: own))
            #expect(!BotConnections().include(connection))
            try await client.close()
            // A process that another test starts may hold the descriptor for a moment.
            while SocketOwner.isTrusted(connection) { try await Task.sleep(for: .milliseconds(10)) }
            #expect(SocketOwner.findInTables(peer, to: own) == nil)
        }
    }
#endif
