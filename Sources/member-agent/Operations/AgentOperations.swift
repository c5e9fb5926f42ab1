import GossipCore
import GossipRuntime
import Logging
import Membership
import Operations
import Sharding
import ViewerHTTP

/// Drives this node's `Rollout`, one at a time, and serves the history.
actor AgentOperations: OperationsService {
    private(set) var action: Action?
    private nonisolated let node: AgentNodeService
    nonisolated let historyService: HistoryService
    private let log: Logger
    private var driving: Task<Void, Never>?

    init(gossip: GossipLoop, directory: String, log: Logger) {
        node = AgentNodeService(gossip: gossip, beginLeave: {})
        historyService = HistoryService(gossip: gossip, directory: directory, log: log)
        self.log = log
    }

    nonisolated func history() async -> (book: Logbook, isComplete: Bool) { await historyService.read() }

    nonisolated func mark(cluster identity: String, isIdle: Bool) {
        node.gossip.mailbox.post(.clusterIdle(identity: identity, isIdle))
    }

    func start(_ goal: Rollout.Goal, timeout: Instant.Span) async throws(Rollout.Refusal) -> Action {
        await node.gatherMetrics(for: nil)
        // The picture may be a second older than a grant.
        for _ in 0..<10
        where (try? Rollout(goal, node.picture, timeout: timeout, at: Clocks.monotonic())) == nil {
            try? await Task.sleep(for: .milliseconds(200))
        }
        if let action, action.rollout.state == .running {
            guard action.rollout.goal == goal else {
                throw Rollout.Refusal(
                    "this node leads another restart or evacuation: wait for it, or cancel it")
            }
            return action
        }
        let started = Action(
            try Rollout(goal, node.picture, timeout: timeout, at: Clocks.monotonic()),
            startedAt: Clocks.wall())
        action = started
        log.notice("an action began", metadata: ["goal": "\(goal)"])
        driving?.cancel()
        driving = Task { [former = driving] in
            await former?.value
            await drive(goal)
        }
        return started
    }

    func cancelAction() { action?.rollout.cancel() }

    func undrain() {
        if action?.rollout.goal == .evacuate { cancelAction() }
        node.gossip.mailbox.post(.undrain)
    }

    private func drive(_ goal: Rollout.Goal) async {
        let mailbox = node.gossip.mailbox
        guard action?.rollout.state == .running, !Task.isCancelled else { return }
        if goal == .evacuate { mailbox.post(.drain) }
        var announced: RestartState?
        func announce(_ state: RestartState?) {
            guard case .restart(let name, shard: nil) = goal, let state, state != announced else { return }
            announced = state
            mailbox.post(.leadRestart(ApplicationID(name: name), state))
        }
        announce(.running)
        while action?.rollout.state == .running, !Task.isCancelled {
            // Keeps this node subscribed to the pools.
            _ = node.look(at: nil)
            let request = action?.rollout.advance(node.picture, at: Clocks.monotonic())
            // Before the next wait, in which another action may begin.
            announce(action?.rollout.orderState)
            if let request { _ = await node.shard(request) }
            if action?.rollout.isFinishing == true {
                let mayStop = await node.prepareStop(isForGood: false) != false
                if !Task.isCancelled { action?.rollout.finish(mayStop: mayStop) }
            }
            try? await Task.sleep(for: .milliseconds(200))
        }
        if announced == .running { announce(.cancelled) }
        guard !Task.isCancelled, let rollout = action?.rollout else { return }
        log.log(
            level: rollout.state == .failed ? .warning : .notice, "the action ended",
            metadata: ["result": "\(rollout.message)"])
    }
}
