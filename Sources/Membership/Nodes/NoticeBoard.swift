import GossipCore
import Sharding

/// The notices of all nodes, and the one that this node writes. By them the nodes also see which of them does
/// a job for all.
struct NoticeBoard: Sendable {
    /// How often one run writes the same notice. It writes again when a former run or a clone of this node stands
    /// in the map. Two clones would do that for ever.
    static let writesMax = 16

    private let id: NodeID
    private var own: NodeNotice
    private var writes = 0
    private(set) var notices = NodeNotices()
    /// The rolling restarts by their leaders, and when this node heard of each.
    private var restarts: [NodeID: (order: RestartOrder, since: WallTime)] = [:]

    init(_ id: NodeID, _ own: NodeNotice) {
        self.id = id
        self.own = own
    }

    /// Writes this node's notice into the map, over any former one.
    mutating func write(into effects: inout Effects) {
        guard writes < Self.writesMax else { return }
        writes += 1
        effects.append(.put(.notice(of: id), payload: own.encoded(), token: nil))
    }

    /// Tells the others of a change in this node's notice.
    mutating func change<Value: Equatable>(
        _ field: WritableKeyPath<NodeNotice, Value>, to value: Value, into effects: inout Effects
    ) {
        guard value != own[keyPath: field] else { return }
        (own[keyPath: field], writes) = (value, 0)
        write(into: &effects)
    }

    mutating func report(into effects: inout Effects, _ update: (inout HostReport) -> Void) {
        var host = own.host
        update(&host)
        if host != own.host { change(\.host, to: host, into: &effects) }
    }

    /// Tells the others that this node has begun or ended a rolling restart.
    mutating func lead(
        _ application: ApplicationID, _ state: RestartState, at wall: WallTime,
        into effects: inout Effects
    ) {
        let serial = state == .running ? wall.milliseconds : own.restart?.serial ?? 0
        change(
            \.restart, to: RestartOrder(application: application, serial: serial, state: state),
            into: &effects)
    }

    /// The rolling restart of an application that a living node leads.
    func restart(of application: ApplicationID, at node: Node) -> ShardPool.Restart? {
        restarts.lazy.compactMap { leader, known in
            guard known.order.application == application, known.order.state == .running,
                let member = node.member(leader)?.record,
                !member.state.isGone, notices.notice(of: member) != nil
            else { return nil }
            return ShardPool.Restart(leader: member.name, since: known.since)
        }.max { $0.since < $1.since }
    }

    /// Takes a notice from the map. It may be about this node itself.
    mutating func take(_ entry: Entry, at wall: WallTime, into effects: inout Effects) {
        let sender = entry.stamp.writer
        let notice = NodeNotice(decoding: entry.payload)
        if sender == id, notice?.bootTag != own.bootTag { return write(into: &effects) }
        guard let notice else { return notices.forget(sender) }  // Of a later version.
        if notice.restart != restarts[sender]?.order { restarts[sender] = notice.restart.map { ($0, wall) } }
        notices.take(notice, of: sender, stamp: entry.stamp)
        for application in notice.applications { effects.append(.readWish(application.id)) }
    }

    /// A member changed. It may have gone, or come back, with its settings and its tokens for Discord.
    mutating func take(_ member: MemberRecord, into effects: inout Effects) {
        guard member.state != .forgotten else { return notices.forget(member.id) }
        for application in notices.notice(of: member)?.applications ?? []
        where application.hasToken
            || application.buckets ?? application.growsTo ?? application.identifies != nil
        {
            effects.append(.readWish(application.id))
        }
    }

    mutating func drop(_ member: NodeID) {
        notices.forget(member)
        restarts[member] = nil
    }

    var host: HostReport { own.host }

    /// Whether this node can notify people.
    var notifies: Bool { own.notifies }

    /// Whether this node sends the notifications of the mesh. Now and then two nodes do it, which is harmless.
    func isNotifier(_ homes: Homes) -> Bool {
        own.notifies && notices.notifier { $0 == id || homes.isHere($0, run: $1) } == id
    }
}
