import GossipCore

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

    /// Tells the others that this node has other group keys now.
    mutating func change(keys: [KeyHint], into effects: inout Effects) {
        guard keys != own.keys else { return }
        own.keys = keys
        writes = 0
        write(into: &effects)
    }

    mutating func change(prometheus status: PrometheusStatus, into effects: inout Effects) {
        guard status != own.prometheus else { return }
        (own.prometheus, writes) = (status, 0)
        write(into: &effects)
    }

    /// Takes a notice from the map. It may be about this node itself.
    mutating func take(_ entry: Entry, into effects: inout Effects) {
        let sender = entry.stamp.writer
        let notice = NodeNotice(decoding: entry.payload)
        if sender == id, notice?.bootTag != own.bootTag { return write(into: &effects) }
        guard let notice else { return notices.forget(sender) }  // Of a later version.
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

    mutating func drop(_ member: NodeID) { notices.forget(member) }

    /// Whether this node can notify people.
    var notifies: Bool { own.notifies }

    /// Whether this node sends the notifications of the mesh. Now and then two nodes do it, which is harmless.
    func isNotifier(_ homes: Homes) -> Bool {
        own.notifies && notices.notifier { $0 == id || homes.isHere($0, run: $1) } == id
    }
}
