import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOPosix
import Operations
import Sharding
import ViewerHTTP

/// Drives this node's `Rollout`, one at a time, and serves the history.
actor AgentOperations: OperationsService {
    private(set) var action: Action?
    private nonisolated let node: AgentNodeService
    nonisolated let historyService: HistoryService
    private let log: Logger
    private var file: ActionFile
    /// Counts the actions, so that an answer for a former one is dropped.
    private var serial = 0
    private var waiters: [CheckedContinuation<Action, Never>] = []

    init(gossip: GossipLoop, directory: String, disk: NIOThreadPool, log: Logger) {
        node = AgentNodeService(gossip: gossip, beginLeave: {})
        historyService = HistoryService(gossip: gossip, directory: directory, log: log)
        (self.log, file) = (log, ActionFile(directory: directory, disk: disk, log: log))
    }

    /// Continues the action of the node's former run. Call it before HTTP starts.
    func resume() {
        guard let checkpoint = file.checkpoint,
            let rollout = Rollout(resuming: checkpoint, wall: Clocks.wall(), at: Clocks.monotonic())
        else { return file.keep(nil) }
        log.notice("an action was interrupted", metadata: ["goal": "\(rollout.goal.words)"])
        publish(Action(rollout, startedAt: checkpoint.startedAt))
        Task { [serial] in await drive(serial) }
    }

    nonisolated func history() async -> (book: Logbook, isComplete: Bool) { await historyService.read() }

    nonisolated func mark(cluster identity: String, isIdle: Bool) {
        node.gossip.mailbox.tell(.clusterIdle(identity: identity, isIdle))
    }

    func start(_ goal: Rollout.Goal, _ options: Rollout.Options) async throws(Rollout.Refusal) -> Action {
        await node.gatherMetrics(for: nil)
        // The picture may be a second older than a grant.
        for _ in 0..<10
        where action?.rollout.state != .running
            && (try? Rollout(goal, options, node.assessment, at: Clocks.monotonic())) == nil
        {
            try? await Task.sleep(for: .milliseconds(200))
        }
        if let action, action.rollout.goal == goal, options.deployID != nil,
            action.rollout.options.deployID == options.deployID
        {
            return action
        }
        if let action, action.rollout.state == .running {
            guard action.rollout.goal == goal else {
                throw Rollout.Refusal(
                    "the \(action.rollout.goal.kind) that this node leads is under way: wait for it, or run `member-agent restart --cancel`"
                )
            }
            self.action?.rollout.onRepetition(with: options)
            return action
        }
        let started = Action(
            try Rollout(goal, options, node.assessment, at: Clocks.monotonic()), startedAt: Clocks.wall())
        (action, serial) = (started, serial + 1)
        log.notice("an action began", metadata: ["goal": "\(goal.words)", "forced": "\(options.isForced)"])
        Task { [serial] in await drive(serial) }
        return started
    }

    func perform(_ goal: Rollout.Goal, _ options: Rollout.Options) async throws(Rollout.Refusal) -> Action {
        _ = try await start(goal, options)
        return await withCheckedContinuation { waiters.append($0) }
    }

    func cancelAction() { update(serial) { $0.cancel() } }

    func undrain() {
        if action?.rollout.goal == .evacuate || action?.rollout.goal == .drain { cancelAction() }
        node.gossip.mailbox.tell(.undrain)
    }

    private func drive(_ serial: Int) async {
        while serial == self.serial, action?.rollout.state == .running {
            // Keeps this node subscribed to the pools.
            _ = node.look(at: nil)
            let assessment = node.assessment
            update(serial) { $0.advance(assessment, at: Clocks.monotonic()) }
            try? await Task.sleep(for: .milliseconds(200))
        }
    }

    /// Changes the action if it still runs, and carries out its orders.
    private func update(_ serial: Int, _ change: @Sendable (inout Rollout) -> Void) {
        guard serial == self.serial, var action, action.rollout.state == .running else { return }
        change(&action.rollout)
        publish(action)
    }

    private func publish(_ changed: Action) {
        var action = changed
        file.keep(action.rollout.checkpoint(startedAt: action.startedAt, at: Clocks.wall()))
        for order in action.rollout.takeOrders() { carryOut(order, serial) }
        self.action = action
        guard action.rollout.state != .running else { return }
        let goal = action.rollout.goal
        // A refusal has changed nothing, and must not hide an earlier failure.
        if !action.rollout.isRefused {
            node.tell(
                .actionEnded(
                    ActionResult(
                        goal.kind, of: goal.application.map { ApplicationID(name: $0) },
                        startedAt: action.startedAt, hasFailed: action.rollout.state == .failed)))
        }
        log.log(
            level: action.rollout.state == .failed ? .warning : .notice, "the action ended",
            metadata: ["result": "\(action.rollout.message)"])
        for waiter in exchange(&waiters, with: []) { waiter.resume(returning: action) }
    }

    private func carryOut(_ order: Rollout.Order, _ serial: Int) {
        let mailbox = node.gossip.mailbox
        switch order {
        case .ticket(let ticket): mailbox.tell(.ticket(ticket))
        case .leadRestart(let application, let state): mailbox.tell(.leadRestart(application, state))
        case .leadDeploy(let application, let news): mailbox.tell(.leadDeploy(application, news))
        case .drain: mailbox.tell(.drain)
        case .undrain: mailbox.tell(.undrain)
        case .ask(let request):
            Task { if let answer = await node.shard(request) { update(serial) { $0.take(answer) } } }
        case .prepareStop(let isForGood):
            Task {
                let mayStop = await node.prepareStop(isForGood: isForGood) != false
                update(serial) { $0.take(mayStop: mayStop) }
            }
        }
    }
}
