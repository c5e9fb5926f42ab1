import GossipCore
import Membership
import Sharding

/// Lets the actions of all nodes take turns, so that none counts on a spare or a vote that another is about to take. A node
/// announces a ticket above all that it knows, and acts when no lower one has been there for a while, as in Lamport's bakery.
struct ActionLine: Sendable {
    let ticket: ActionTicket
    private var firstSince: Instant?

    /// Gossip brings the ticket of a rival within this time, and the pools show what the former action did.
    private static let notice = Instant.Span.seconds(3)

    init(_ kind: ActionTicket.Kind, of application: ApplicationID?, _ picture: FleetPicture) {
        let highest = Self.others(in: picture).map(\.ticket.number).max() ?? 0
        ticket = ActionTicket(number: min(highest, .max - 1) + 1, kind: kind, application: application)
    }

    /// The action that goes first, such as `the evacuation at n2`.
    func predecessor(in picture: FleetPicture) -> String? {
        let own = picture.status.own
        let ahead = Self.others(in: picture).filter { node, other in
            concerns(other.application) && (other.number, node.id) < (ticket.number, own.id)
        }
        if let (node, other) = ahead.min(by: {
            ($0.ticket.number, $0.node.id) < ($1.ticket.number, $1.node.id)
        }) {
            let isDeploy = picture.pools.contains { $0.restart?.leader == node.name && $0.hasOnlyClusters }
            return isDeploy ? "the deploy that \(node.name) leads" : "the \(other.kind) at \(node.name)"
        }
        // A node of release 0.4.0 takes no ticket.
        return picture.pools.filter { concerns($0.application) }.compactMap(\.restart?.leader).first {
            $0 != own.name
        }
        .map { "the restart at \($0)" }
    }

    /// Call it with each picture that is up to date.
    mutating func isTurn(in picture: FleetPicture, at now: Instant) -> Bool {
        firstSince = predecessor(in: picture) == nil ? firstSince ?? now : nil
        guard let firstSince else { return false }
        return now - firstSince >= Self.notice || picture.members.count { !$0.record.state.isGone } == 1
    }

    private func concerns(_ application: ApplicationID?) -> Bool {
        application == nil || ticket.application == nil || application == ticket.application
    }

    private static func others(in picture: FleetPicture) -> [(node: MemberRecord, ticket: ActionTicket)] {
        let nodes = picture.members.map(\.record).filter {
            !$0.state.isGone && $0.id != picture.status.own.id
        }
        return zip(nodes, picture.nodeNotices.values(of: nodes) { $0.ticket }).compactMap { node, ticket in
            ticket.map { (node, $0) }
        }
    }
}
