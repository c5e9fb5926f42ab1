import GossipCore
package import Sharding

/// All that `exec` has to say about its clusters at one moment (docs/clusters.md, The exchange).
package struct HostMessage: Hashable, Sendable {
    /// Tells this body of `POST /beat` from that of a single shard. An earlier release answers 422.
    package static let contentType = "application/vnd.rollcall.host"

    package var requests: [HostRequest] = []
    package var clusters: [HostedCluster] = []
    /// Whether the node has to find out the size of the pool.
    package var looks = false
    /// The name of an `exec` that has just started, or empty. Release 0.5.0 named its clusters after it.
    package var startedAs = ""

    package init() {}

    /// What the node asks the coordinator; nil for a claim that a voter would not understand.
    package func shardRequests(of application: ApplicationID, _ facts: HostFacts, offersShortLeases: Bool)
        -> [ShardRequest?]
    {
        requests.map { request in
            switch request {
            case .claim(var claim):
                if !offersShortLeases { claim.abilities.remove(.shortLease) }
                return facts.grantsClusters ? .claim(application, claim) : nil
            case .beat(let session, var report):
                if !offersShortLeases { report.standby?.wantsShortLease = false }
                report.extra = JSONText.compacted(report.extra, bytesMax: SessionReport.extraBytesMax) ?? []
                return .beat(application, session, report)
            case .disconnect(let session): return .disconnect(application, session)
            case .switchOver(let session, let time): return .switchOver(application, session, from: time)
            }
        }
    }
}

/// A cluster as the host that runs it sees it.
package struct HostedCluster: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        /// All of its shards are connected.
        case up
        case down
        /// This host has lost it, so another one may know better.
        case lost
        /// Its program runs, and does not report. That counts as up, unless an earlier program has reported.
        case unreported
        /// Another process has the shards still.
        case standby
    }

    /// `exec` does not know `--namespace`.
    package static let samples = SampleNames(namespace: "discord")

    package var identity: String
    package var fleet: String
    package var shards: [Int]
    package var state: State
    /// The body of an Argus heartbeat; empty if the former figures stand.
    package var figures: [UInt8]

    package init(identity: String, fleet: String, shards: [Int], state: State, figures: [UInt8] = []) {
        (self.identity, self.fleet, self.shards, self.state, self.figures) = (
            identity, fleet, shards, state, figures
        )
    }
}

/// What a host needs to know to take its share of the pool, and to name its clusters.
package struct HostFacts: Hashable, Sendable {
    /// The region of the node; empty if that is unknown.
    package var fleet: String
    /// The living nodes that are not drained.
    package var nodes: Int
    package var heartbeatSeconds: Int
    /// The size of the pool, if the node knows it.
    package var shards: Int?
    package var application = ShardApplication.defaultName
    /// False while a voter lacks `Feature.clusters`.
    package var grantsClusters = false
    package var isDrained = false
    /// Whether a cluster of the pool has ever reported a connection. Then a silent program has not started yet.
    package var hasProof = false

    package init(fleet: String, nodes: Int, heartbeatSeconds: Int, shards: Int?) {
        (self.fleet, self.nodes, self.heartbeatSeconds, self.shards) = (
            fleet, nodes, heartbeatSeconds, shards
        )
    }

    package init(_ picture: FleetPicture, _ id: ApplicationID) {
        let living = picture.members.map(\.record).filter { !$0.state.isGone }
        let drained = picture.nodeNotices.values(of: living) { $0.isDrained }.count { $0 == true }
        let pool = picture.pools.first { $0.application == id }
        self.init(
            fleet: picture.status.own.region, nodes: living.count - drained,
            heartbeatSeconds: Int(picture.settings.heartbeatInterval.seconds),
            shards: pool?.source == .stale ? nil : pool?.size?.shards)
        (application, isDrained) = (pool?.name ?? application, picture.status.isDrained)
        hasProof = picture.fleets.contains {
            $0.clusters.contains {
                $0.block?.application == id && $0.block?.wasProven == true && !$0.isRetired
            }
        }
        grantsClusters = picture.status.voting.voters.allSatisfy {
            picture.nodeNotices.level(of: $0) ?? .current >= Feature.clusters.level
        }
    }
}

/// The node's answer to a `HostMessage`.
package struct HostReply: Sendable {
    package typealias Item = (answer: ShardAnswer, lifelines: [String])

    package var facts: HostFacts
    /// One for each request.
    package var items: [Item]

    /// - Parameter offer: gives the lifeline of a session, as in the header `Rollcall-Lifeline`.
    package init(
        to message: HostMessage, _ facts: HostFacts, _ answers: [ShardAnswer?], offer: (SessionID) -> String?
    ) {
        self.facts = facts
        items = zip(message.requests, answers).map { request, answer in
            let sessions: [SessionID] =
                switch (request, answer) {
                case (.beat(let session, _), .renewed): [session]
                case (_, .claimed(let grant)): grant.sessions
                default: []
                }
            return (answer ?? .unavailable(retryAfter: 1), sessions.compactMap(offer))
        }
    }
}
