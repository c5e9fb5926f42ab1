import GossipCore
import Membership
import Sharding

/// Numbers a deploy, and tells when a newer push supersedes it (docs/internals/deploys.md).
struct Generation: Sendable {
    /// nil until it is announced, and in a mesh without `Feature.canaries`.
    var number: Int?
    /// A newer request at this node, until the canary allows it to begin.
    var nextPush: Rollout.Options?
    /// The number of the push before. A picture may not show it yet.
    private var retired: Int?
    /// A client that repeats the request for an earlier push must not supersede a later one.
    private var earlierIDs: [String] = []

    /// - Returns: whether this request is for a new push.
    mutating func onPush(_ new: Rollout.Options, after present: Rollout.Options) -> Bool {
        let known = earlierIDs + [(nextPush ?? present).deployID].compactMap { $0 }
        guard let id = new.deployID, !known.contains(id) else { return false }
        (nextPush, earlierIDs) = (new, known.suffix(64))
        return true
    }

    mutating func retire() { (retired, number) = (number ?? retired, nil) }

    @discardableResult
    mutating func begin(_ input: ActionInput, _ log: inout ActionLog) -> Int? {
        guard number == nil, input.goal.isDeploy, input.check.picture.meshLevel >= Feature.canaries.level,
            let pool = input.pools.first
        else { return number }
        let next = min(max(pool.deploy?.generation ?? 0, retired ?? 0) + 1, Deploy.generationMax)
        number = next
        log.orders.append(.leadDeploy(pool.application, Deploy.News(generation: next, .running)))
        return next
    }

    /// The newer deploy of another node.
    func successor(_ input: ActionInput) -> Deploy? {
        guard let number, let deploy = input.pools.first?.deploy else { return nil }
        return (number, input.check.own) < (deploy.generation, deploy.leader) ? deploy : nil
    }

    /// - Returns: nil while that deploy goes on.
    func followSuccessor(_ input: ActionInput, _ log: inout ActionLog) -> Ending? {
        guard let deploy = successor(input) else { return nil }
        let leader = input.check.name(of: deploy.leader)
        log.wait = .newerDeploy(leader: leader)
        // Without a living leader, the timeout ends the wait.
        if input.pools[0].restart != nil { log.onProgress(at: input.now) }
        if deploy.state == .done { log.done = log.total }
        return deploy.state == .running ? nil : .superseded(leader: leader, deploy)
    }

    func end(_ goal: Rollout.Goal, _ ending: Ending, _ log: inout ActionLog) {
        guard let number = number ?? retired, let name = goal.application else { return }
        let news: Deploy.News
        switch ending {
        case .superseded: return
        case .restarted(let version): news = Deploy.News(generation: number, .done, version: version)
        default: news = Deploy.News(generation: number, ending.state == .cancelled ? .cancelled : .failed)
        }
        log.orders.append(.leadDeploy(ApplicationID(name: name), news))
    }
}
