import GossipCore
import Membership
import Operations
import Sharding

/// An action as every node knows it, from the announcement of the node that leads it.
struct AnnouncedAction {
    enum State: String { case running, failed, interrupted }

    var kind: ActionTicket.Kind
    var state: State
    var node: String
    var pool: ShardPool?
    /// Of the running actions, only a rolling restart announces it.
    var startedAt: WallTime?
    /// The program that failed during it, which may have run on another host.
    var failure: Phrase?
    var deploy: DeploySummary?

    /// Failures of the last day, then the running actions in the order of their turns.
    static func all(in picture: FleetPicture) -> [AnnouncedAction] {
        let nodes = picture.members.map(\.record)
        let tickets: [ActionTicket?] = picture.nodeNotices.values(of: nodes) { $0.ticket }
        let orders: [RestartOrder?] = picture.nodeNotices.values(of: nodes) { $0.restart }
        let results: [ActionResult?] = picture.nodeNotices.values(of: nodes) { $0.lastAction }
        func isRepeated(_ result: ActionResult) -> Bool {
            result.application != nil
                && results.compactMap(\.self).contains {
                    $0.kind == result.kind && $0.application == result.application
                        && $0.startedAt > result.startedAt
                }
        }
        func isRecent(_ time: WallTime) -> Bool {
            picture.generatedAt.age(of: time) < HistoryQuery.dayMilliseconds
        }
        func isLatest(_ order: RestartOrder) -> Bool {
            !orders.compactMap { $0 }
                .contains { $0.application == order.application && $0.serial > order.serial }
        }
        var found: [(turn: UInt32, action: AnnouncedAction)] = []
        for (index, member) in picture.members.enumerated() where member.record.state != .forgotten {
            func add(_ kind: ActionTicket.Kind, _ state: State, _ id: ApplicationID?, _ start: WallTime?) {
                let pool = picture.pools.first { $0.application == id }
                var action = AnnouncedAction(
                    kind: kind, state: state, node: member.record.name, pool: pool, startedAt: start)
                if state == .failed { action.failure = action.firstFailure(in: picture) }
                // The restart of one shard announces no order.
                if kind == .restart, let pool, let start, let order = orders[index], order.application == id,
                    order.serial >= start.milliseconds
                {
                    action.deploy = DeploySummary(of: pool, since: start, in: picture)
                }
                let turn: UInt32 = tickets[index]?.number ?? 0
                found.append((turn: state == .running ? turn : 0, action: action))
            }
            let isGone = member.record.state.isGone
            if isGone, !isRecent(member.sinceWall) { continue }
            if let result = results[index], result.hasFailed, isRecent(result.startedAt), !isRepeated(result)
            {
                add(result.kind, .failed, result.application, result.startedAt)
            }
            if let order = orders[index], order.state == .running {
                if !isGone || isLatest(order) {
                    add(
                        .restart, isGone ? .interrupted : .running, order.application,
                        WallTime(milliseconds: order.serial))
                }
                continue
            }
            // A node that has left successfully still has its ticket.
            if let ticket = tickets[index], !isGone || ticket.kind != .leave {
                add(ticket.kind, isGone ? .interrupted : .running, ticket.application, nil)
            }
        }
        let actions = found.sorted { $0.turn < $1.turn }.map(\.action)
        return actions.filter { action in action.state != .failed || !actions.contains { $0.repeats(action) }
        }
    }

    private func firstFailure(in picture: FleetPicture) -> Phrase? {
        guard let startedAt else { return nil }
        let clusters = (pool.map { [$0] } ?? picture.pools).flatMap(picture.clusters(of:))
        return picture.firstFailure(of: clusters, since: startedAt).map {
            .failure($0.failure, of: $0.cluster, in: picture)
        }
    }

    private func repeats(_ other: AnnouncedAction) -> Bool {
        state == .running && kind == other.kind && pool?.name == other.pool?.name
            && (pool != nil || node == other.node)
    }

    func write(to json: inout JSONWriter) {
        json.field("kind", "\(kind)")
        json.field("state", state.rawValue)
        json.field("node", node)
        if let pool { json.field("application", pool.name) }
        if let failure {
            json.key("failure")
            json.phrase(failure)
        }
        if let deploy {
            json.key("deploy")
            json.object { json in
                json.field("clusters", deploy.clusters)
                json.field("replaced_clusters", deploy.replaced)
                if let version = deploy.version { json.field("version", version) }
            }
        }
        guard let startedAt else { return }
        json.field("started_at", startedAt)
        if state == .running, let pool {
            let granted: Int = pool.holders.filter { $0.state != .grace && $0.since > startedAt }.count
            json.field("granted_shards", granted)
        }
    }
}
