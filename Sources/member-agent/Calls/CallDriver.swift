import Calls
import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOCore
import NIOPosix
import Operations
import Sharding
import Synchronization
import ViewerHTTP

/// Drives the `Switchboard` on an event loop of its own, so that calls hold up neither gossip nor beats.
///
/// Only that loop touches its variables.
final class CallDriver: CallService, @unchecked Sendable {
    typealias Answer = (status: Int, json: [UInt8])

    private let loop: any EventLoop
    private let gossip: GossipLoop
    private let node: AgentNodeService
    private let operations: AgentOperations
    private let own: NodeID
    private let lastName = Atomic<UInt64>(0)
    private var board: Switchboard
    private var map: (value: MeshMap, at: Instant)
    private var outlets: [UInt64: (outlet: CallOutlet, unconfirmedBytes: Int)] = [:]
    private var peers: [CallConnection: PeerHandler] = [:]
    /// Accepted connections that have not shown the group key yet, the oldest first.
    private var strangers: [CallConnection] = []
    private var requests: [UInt64: EventLoopPromise<Answer>] = [:]
    private var timer: (at: Instant, task: Scheduled<Void>)?
    private var isGathering = false
    private var listener: (any Channel)?

    private static let strangersMax = 256
    private static let unconfirmedBytesMax = 65_536

    init(_ gossip: GossipLoop, _ operations: AgentOperations, on loop: any EventLoop) {
        self.operations = operations
        let picture = gossip.pictures.current
        (self.loop, self.gossip, own) = (loop, gossip, picture.status.own.id)
        node = AgentNodeService(gossip: gossip, beginLeave: {})
        map = (MeshMap(picture), picture.now)
        board = Switchboard(map.value)
    }

    /// Listens for other nodes. All else works without it.
    func listen(at address: Address, log: Logger) async {
        let bootstrap = ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { [loop] channel in
                loop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
                }
            }
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelInitializer { [self] channel in loop.makeCompletedFuture { try accept(channel) } }
        do {
            try await bootstrap.bind(to: SocketAddress(ipAddress: address.ip, port: Int(address.port)))
                .map { self.listener = $0 }.get()
        } catch {
            log.warning(
                "cannot listen for TCP on the gossip port, so calls from other hosts do not reach the bots here",
                metadata: ["address": "\(address)", "reason": "\(GossipPort.reason(error))"])
        }
    }

    func stop() async {
        try? await loop.submit { [self] in
            listener?.close(promise: nil)
            for peer in peers.values { peer.close() }
            for request in exchange(&requests, with: [:]).values {
                request.fail(ChannelError.ioOnClosedChannel)
            }
        }.get()
    }

    func join(_ application: ApplicationID, _ outlet: CallOutlet) -> UInt64 {
        let process = newName()
        loop.execute { [self] in
            outlets[process] = (outlet, 0)
            handle(.joined(process: process, application))
        }
        return process
    }

    func take(_ bytes: [UInt8], from process: UInt64, then done: EventLoopPromise<Void>?) {
        loop.execute { [self] in
            handle(.received(.process(process), bytes))
            done?.succeed()
        }
    }

    func leave(_ process: UInt64) {
        loop.execute { [self] in
            if outlets.removeValue(forKey: process) != nil { handle(.ended(.process(process))) }
        }
    }

    func answer(_ body: [UInt8]?, for application: ApplicationID) -> EventLoopFuture<Answer> {
        request { .request($0, application, body) }
    }

    func logs(_ query: [UInt8], of application: ApplicationID) -> EventLoopFuture<Answer> {
        request { .logs(request: $0, application, query) }
    }

    private func request(_ input: @escaping @Sendable (UInt64) -> Switchboard.Input) -> EventLoopFuture<
        Answer
    > {
        let (id, promise) = (newName(), loop.makePromise(of: Answer.self))
        loop.execute { [self] in
            requests[id] = promise
            handle(input(id))
        }
        return promise.futureResult
    }

    private func newName() -> UInt64 { lastName.add(1, ordering: .relaxed).newValue }

    private func handle(_ input: Switchboard.Input) {
        for output in board.handle(input, at: Clocks.monotonic()) { carryOut(output) }
        if board.needsPools, !isGathering { fetchPools() }
        guard let due = board.nextDeadline, timer.map({ due < $0.at }) ?? true else { return }
        timer?.task.cancel()
        let task = loop.scheduleTask(in: .nanoseconds((due - Clocks.monotonic()).nanoseconds)) { [self] in
            timer = nil
            handle(.wake(currentMap()))
        }
        timer = (due, task)
    }

    /// A node follows the pools only while somebody needs them. The first call waits for them, at most a second.
    private func fetchPools() {
        if node.look(at: nil) { return handle(.pools(currentMap())) }
        isGathering = true
        loop.makeFutureWithTask { [node] in await node.gatherMetrics(for: nil) }.whenComplete { [self] _ in
            isGathering = false
            handle(.pools(currentMap()))
        }
    }

    private func currentMap() -> MeshMap {
        let picture = gossip.pictures.current
        if picture.now != map.at { map = (MeshMap(picture), picture.now) }
        return map.value
    }

    private func carryOut(_ output: Switchboard.Output) {
        switch output {
        case .write(.process(let process), let bytes): write(bytes, to: process)
        case .write(let connection, let bytes):
            let (written, count) = (loop.makePromise(of: Void.self), bytes.count)
            let identity = peers[connection].map(ObjectIdentifier.init)
            written.futureResult.whenComplete { [self] _ in
                loop.execute { [self] in
                    // The node may have a new connection by now.
                    let present = peers[connection].map(ObjectIdentifier.init)
                    if present == nil || present == identity { handle(.written(connection, count)) }
                }
            }
            if let peer = peers[connection] { peer.send(bytes, written) } else { written.succeed() }
        case .close(.process(let process)): outlets.removeValue(forKey: process)?.outlet.close()
        case .close(let connection): peers.removeValue(forKey: connection)?.close()
        case .dial(let node): loop.execute { self.dial(node) }
        case .reply(let id, let answer):
            requests.removeValue(forKey: id)?.succeed((answer.status, answer.document))
        case .report(let nodes): gossip.mailbox.tell(.uncalled(nodes))
        case .restart(let application, let process, let id):
            Task { [self] in
                var refusal: String?
                do throws(Rollout.Refusal) {
                    _ = try await operations.start(.restart(application: application, shard: nil), .init())
                } catch {
                    refusal = "The restart was refused: \(error.reason)."
                }
                loop.execute { [self, refusal] in
                    handle(.restartAnswered(process: process, id: id, refusal: refusal))
                }
            }
        }
    }

    /// A confirmation wakes this thread once more. So the first bytes after one count as written at once.
    private func write(_ bytes: [UInt8], to process: UInt64) {
        guard let (outlet, unconfirmed) = outlets[process] else { return }
        let count = bytes.count
        outlets[process]?.unconfirmedBytes += count
        guard unconfirmed + count > Self.unconfirmedBytesMax else {
            outlet.write(bytes, nil)
            return handle(.written(.process(process), count))
        }
        let written = loop.makePromise(of: Void.self)
        written.futureResult.whenComplete { [self] _ in
            outlets[process]?.unconfirmedBytes = 0
            handle(.written(.process(process), count))
        }
        outlet.write(bytes, written)
    }

    private func dial(_ node: NodeID) {
        guard let address = currentMap().nodes[node]?.address,
            let target = try? SocketAddress(ipAddress: address.ip, port: Int(address.port))
        else { return handle(.ended(.dialled(node))) }
        let peer = newPeer(.dialled(node))
        ClientBootstrap(group: loop).connectTimeout(.nanoseconds(CallLimits.greetingSpan.nanoseconds))
            .channelInitializer { [self] channel in
                loop.makeCompletedFuture {
                    guard let peer = peers[.dialled(node)] else { throw ChannelError.ioOnClosedChannel }
                    try channel.pipeline.syncOperations.addHandler(peer)
                }
            }
            .connect(to: target).assumeIsolated().whenFailure { _ in
                self.take(.ended, from: peer, .dialled(node))
            }
    }

    private func accept(_ channel: any Channel) throws {
        let connection = CallConnection.accepted(newName())
        strangers.append(connection)
        if strangers.count > Self.strangersMax { peers.removeValue(forKey: strangers.removeFirst())?.close() }
        try channel.pipeline.syncOperations.addHandler(newPeer(connection))
    }

    private func newPeer(_ connection: CallConnection) -> PeerHandler {
        let isDialling = if case .dialled = connection { true } else { false }
        let peer = PeerHandler(own: own, isDialling: isDialling, keys: gossip.keys) { [self] peer, event in
            take(event, from: peer, connection)
        }
        peers[connection] = peer
        return peer
    }

    private func take(_ event: PeerHandler.Event, from peer: PeerHandler, _ connection: CallConnection) {
        guard peers[connection] === peer else { return }
        switch (event, connection) {
        case (.message(let bytes), _): handle(.received(connection, bytes))
        case (.opened(let node), .dialled(let wanted)) where node == wanted: handle(.connected(node))
        case (.opened, .accepted): strangers.removeAll { $0 == connection }
        // Another node may have the address by now.
        case (.opened, _), (.ended, _):
            peers.removeValue(forKey: connection)?.close()
            strangers.removeAll { $0 == connection }
            handle(.ended(connection))
        }
    }
}
