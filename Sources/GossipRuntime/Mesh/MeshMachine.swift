import GossipCore
import Logging

/// The node of a `Mesh` as the runtime drives it. It puts what happens on the board.
final class MeshMachine: StateMachine {
    typealias Reply = @Sendable (Result<Void, MeshError>) -> Void

    enum Letter: DriverLetter {
        case write(SharedValue, Reply)
        case persisted([PersistToken])
        case seeds([Address], isFirstSeed: Bool)
        case advertise(Address)
        case diskError(String?)
        case leave
        case stop

        func cancel() { if case .write(_, let reply) = self { reply(.failure(stopped)) } }
    }

    private static let stopped = MeshError("This member has stopped.")
    private static let reviewPeriod = Instant.Span.seconds(10)

    /// How long a member that leaves waits for another one to have its writes.
    private static let handOverSpan = Instant.Span.seconds(10)

    private(set) var node: Node
    private var collector: Collector
    private let board: MeshBoard
    private let log: Logger
    private let clock: () -> Moment
    private let resolveSeeds: () -> Void
    private var writes: [PersistToken: Reply] = [:]
    private var writeCount: UInt64 = 0
    /// When peers could first hear of the last write.
    private var wroteAt: Instant?
    /// The pages of the ledger that wait for the disk, and when peers could first hear of the last one.
    private var pages: Set<PersistToken> = []
    private var publishedAt: Instant?
    /// When to say goodbye at the latest; nil unless this member waits to leave.
    private var leavesAt: Instant?
    private var reviewAt: Instant
    private var throttle = LogThrottle()
    private var ending: Result<Void, Failure>?

    init(
        _ node: Node, restored: Restored, board: MeshBoard, log: Logger, limits: MapLimits = MapLimits(),
        clock: @escaping () -> Moment = { Moment(now: Clocks.monotonic(), wall: Clocks.wall()) },
        resolveSeeds: @escaping () -> Void
    ) {
        var node = node
        collector = Collector(&node, restored, limits: limits, at: clock().now)
        self.node = node
        self.board = board
        self.log = log
        self.clock = clock
        self.resolveSeeds = resolveSeeds
        reviewAt = clock().now + Self.reviewPeriod
    }

    var nextDeadline: Instant? {
        Instant.earlier(
            Instant.earlier(node.nextDeadline, collector.nextDeadline), Instant.earlier(reviewAt, leavesAt))
    }

    func handle(_ input: Input, into outbox: inout Outbox) {
        let moment = clock()
        // This comes first, so that the ledger applies to the first datagram after a start.
        collect(at: moment, into: &outbox)
        pass(input, at: moment, into: &outbox)
        if case .wake = input, reviewAt <= moment.now { review(at: moment.now, into: &outbox) }
        leaveIfDue(at: moment.now, into: &outbox)
    }

    func read(_ letter: Letter, into outbox: inout Outbox) {
        switch letter {
        case .write(let shared, let reply): write(shared, reply, into: &outbox)
        case .persisted(let tokens): for token in tokens { handle(.persisted(token), into: &outbox) }
        case .seeds(let addresses, _): handle(.command(.seeds(addresses)), into: &outbox)
        case .advertise(let address):
            handle(.command(.advertise(address, http: nil)), into: &outbox)
            board.take(node.own)
        case .diskError(let reason?):
            log.error(
                "cannot write to the state directory; writes wait for it", metadata: ["reason": "\(reason)"])
        case .diskError(nil): log.notice("writing to the state directory works again")
        case .leave:
            let moment = clock()
            if !node.isAlone { collector.onLeave(at: moment.now) }
            collect(at: moment, into: &outbox)
            leavesAt = leavesAt ?? clock().now + Self.handOverSpan
            leaveIfDue(at: clock().now, into: &outbox)
        case .stop: ending = .success(())
        }
    }

    func react() -> Result<Void, Failure>? { ending.take() }

    func finish() { board.isSynchronised = node.isSynchronised }

    func cancelRequests() {
        board.areWritesShared = board.areWritesShared && areWritesShared
        for reply in exchange(&writes, with: [:]).values { reply(.failure(Self.stopped)) }
    }

    private func write(_ shared: SharedValue, _ reply: @escaping Reply, into outbox: inout Outbox) {
        // The others might not hear of it any more.
        guard node.own.state == .alive, leavesAt == nil else {
            return reply(.failure(Self.stopped))
        }
        let moment = clock()
        collect(at: moment, into: &outbox)
        if let error = collector.refusal(of: shared, node) { return reply(.failure(error)) }
        writeCount += 1
        let token = PersistToken(writeCount)
        writes[token] = reply
        pass(
            .command(.put(shared.entryKey, payload: shared.payload, token: token)), at: moment, into: &outbox)
        if let entry = node.entry(shared.entryKey), entry.stamp.writer == node.own.id {
            collector.onWrite(entry.stamp, node, at: moment.now, into: &outbox)
        }
    }

    private func pass(_ input: Input, at moment: Moment, into outbox: inout Outbox) {
        node.handle(input, at: moment.now, wall: moment.wall, into: &outbox)
        if !outbox.events.isEmpty {
            for event in outbox.takeEvents() { take(event, at: moment, into: &outbox) }
        }
    }

    private func collect(at moment: Moment, into outbox: inout Outbox) {
        while let due = collector.nextDeadline, due <= moment.now {
            let commands = collector.wake(&node, at: moment.now, into: &outbox)
            for event in outbox.takeEvents() { take(event, at: moment, into: &outbox) }
            for command in commands {
                if case .put(_, _, let token?) = command { pages.insert(token) }
                pass(.command(command), at: moment, into: &outbox)
            }
        }
    }

    /// Whether a peer has had the same map since the last write.
    private var areWritesShared: Bool {
        writes.isEmpty && hasMatched(since: wroteAt)
    }

    private var isAllShared: Bool { areWritesShared && pages.isEmpty && hasMatched(since: publishedAt) }

    private func hasMatched(since start: Instant?) -> Bool {
        start.map { start in node.matchedAt.map { $0 > start } ?? false } ?? true
    }

    private func leaveIfDue(at now: Instant, into outbox: inout Outbox) {
        guard let due = leavesAt, due <= now || isAllShared || node.isAlone && writes.isEmpty else {
            return
        }
        leavesAt = nil
        handle(.command(.leave), into: &outbox)
        board.take(node.own)
    }

    private func take(_ event: Event, at moment: Moment, into outbox: inout Outbox) {
        switch event {
        case .member(let record, _):
            board.take(record)
            collector.onMember(record.id, record, at: moment.now)
        case .memberDropped(let id):
            board.drop(id)
            collector.onMember(id, nil, at: moment.now)
        case .entry(let entry):
            if let shared = SharedValue(entry) { board.take(shared) }
            collector.onEntry(entry, at: moment.now, into: &outbox)
        case .entryRemoved(let key): if let shared = SharedValue(removed: key) { board.take(shared) }
        case .message(let peer, let bytes, isProven: true):
            guard let answer = collector.onMessage(bytes, from: peer) else { return }
            pass(.command(.send(to: peer, answer)), at: moment, into: &outbox)
        case .persisted(let token) where pages.contains(token):
            pages.remove(token)
            publishedAt = moment.now
        case .persisted(let token):
            wroteAt = clock().now
            writes.removeValue(forKey: token)?(.success(()))
        case .resolveSeeds: resolveSeeds()
        case .cloned(let address, isLater: true): ending = .failure(.copy(of: "\(address)"))
        case .left: ending = .success(())
        default: break
        }
    }

    /// Warns of what keeps members apart, and forgets those that are long dead. In other meshes the voters do that.
    private func review(at now: Instant, into outbox: inout Outbox) {
        reviewAt = now + Self.reviewPeriod
        if let stranger = node.stranger, throttle.allows("stranger", at: now) {
            log.warning("a node with another key sends to this one", metadata: ["address": "\(stranger)"])
        }
        if node.isAlone, !node.isSynchronised, throttle.allows("alone", at: now) {
            log.warning("no other member answers; check the seeds, the key, and that UDP gets through")
        }
        // A member that is alone may be the one that is cut off.
        guard !node.isAlone else { return }
        for member in node.members
        where member.record.state == .dead && now - member.since >= .seconds(Limits.deadHours * 3_600) {
            handle(.command(.forget(member.record.id)), into: &outbox)
        }
    }
}
