package import GossipCore
import Sharding

/// The notices of all nodes, in the order of their ids. Each node has one until it is forgotten.
package struct NodeNotices: Sendable, Sequence {
    private struct Standing: Sendable {
        var node: NodeID
        var stamp: Stamp
        var notice: NodeNotice
    }

    /// Ascending by node.
    private var notices: [Standing] = []

    package init() {}

    /// The notice of a member's present run; of its last run if it is dead. nil if nothing of that run was
    /// heard.
    package func notice(of member: MemberRecord) -> NodeNotice? {
        guard let place = find(member.id), notices[place].notice.bootTag == member.bootTag else { return nil }
        return notices[place].notice
    }

    /// The level that a node announced last, in any run.
    package func level(of node: NodeID) -> FeatureLevel? { find(node).map { notices[$0].notice.level } }

    package func stamp(of node: NodeID) -> Stamp? { find(node).map { notices[$0].stamp } }

    /// Reads one value from each member's present notice; nil if there is none.
    package func values<Value>(of members: [MemberRecord], _ value: (NodeNotice) -> Value?) -> [Value?] {
        // Reads the notices in place, because copying them is expensive.
        members.map { member in
            find(member.id).flatMap { place in
                notices[place].notice.bootTag == member.bootTag ? value(notices[place].notice) : nil
            }
        }
    }

    /// What the members report about their hosts in their present notices. It is empty if none has anything to report.
    package func hostReports(of members: [MemberRecord]) -> [(member: MemberRecord, host: HostReport)] {
        let empty = HostReport()
        guard notices.indices.contains(where: { notices[$0].notice.host != empty }) else { return [] }
        return members.compactMap { member in
            guard let place = find(member.id), notices[place].notice.bootTag == member.bootTag else {
                return nil
            }
            return (member, notices[place].notice.host)
        }
    }

    /// The settings of all nodes for a pool. If their sizes differ, the latest notice counts. A node that is gone still
    /// tells that there is a pool, but nothing else.
    func wish(for application: ApplicationID, isHere: (NodeID) -> Bool) -> PoolWish {
        var wish = PoolWish()
        var (shards, buckets, growsTo, identifies) = (Latest(), Latest(), Latest(), Latest())
        // By position, since an iterator would copy each notice.
        for place in notices.indices {
            guard let told = notices[place].notice.applications.first(where: { $0.id == application })
            else { continue }
            let stamp = notices[place].stamp
            shards.take(told.shards, stamp)
            guard isHere(notices[place].node) else { continue }
            buckets.take(told.buckets, stamp)
            identifies.take(told.identifies, stamp)
            growsTo.take(told.growsTo, stamp)
            if told.hasToken { wish.nodesWithToken.append(notices[place].node) }
        }
        (wish.shards, wish.buckets, wish.growsTo) = (shards.value, buckets.value, growsTo.value)
        wish.identifies = identifies.value
        return wish
    }

    /// `--main-region`, as the latest notice has it. A node that is gone counts until it is forgotten.
    package var mainRegion: String? {
        notices.indices.filter { notices[$0].notice.mainRegion != nil }
            .max { notices[$0].stamp < notices[$1].stamp }.flatMap { notices[$0].notice.mainRegion }
    }

    /// A setting as the latest notice has it.
    private struct Latest {
        private(set) var value: Int?
        private var stamp: Stamp?

        mutating func take(_ value: Int?, _ stamp: Stamp) {
            guard let value, self.stamp.map({ $0 < stamp }) ?? true else { return }
            (self.value, self.stamp) = (value, stamp)
        }
    }

    /// The node that sends the notifications of the mesh: of those that can, the one whose notice is the oldest. So a
    /// node that has just started never replaces one that knows what was told.
    /// - Parameter isHere: whether this run of the node is here.
    func notifier(isHere: (NodeID, UInt32) -> Bool) -> NodeID? {
        var oldest: Standing?
        for standing in notices
        where standing.notice.notifies && isHere(standing.node, standing.notice.bootTag) {
            if let oldest, oldest.stamp < standing.stamp { continue }
            oldest = standing
        }
        return oldest?.node
    }

    package func makeIterator() -> some IteratorProtocol<(node: NodeID, notice: NodeNotice)> {
        notices.lazy.map { (node: $0.node, notice: $0.notice) }.makeIterator()
    }

    /// - Parameter stamp: of the map's entry.
    package mutating func take(_ notice: NodeNotice, of node: NodeID, stamp: Stamp) {
        let standing = Standing(node: node, stamp: stamp, notice: notice)
        let place = notices.position { $0.node < node }
        if place < notices.count, notices[place].node == node {
            notices[place] = standing
        } else {
            notices.insert(standing, at: place)
        }
    }

    mutating func forget(_ node: NodeID) {
        if let place = find(node) { notices.remove(at: place) }
    }

    private func find(_ node: NodeID) -> Int? {
        let place = notices.position { $0.node < node }
        return place < notices.count && notices[place].node == node ? place : nil
    }
}
