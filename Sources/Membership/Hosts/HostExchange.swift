import GossipCore
package import Sharding

/// All that `exec` has to say about its clusters at one moment (docs/internals/clusters.md, The exchange).
package struct HostMessage: Hashable, Sendable {
    /// Tells this body of `POST /beat` from that of a single shard. An earlier release answers 422.
    package static let contentType = "application/vnd.rollcall.host"

    package var requests: [HostRequest] = []
    package var clusters: [HostedCluster] = []
    /// Whether the node has to find out the size of the pool.
    package var looks = false
    /// The name of an `exec` that has just started, or empty. Release 0.5.0 named its clusters after it.
    package var startedAs = ""
    /// Whether its claim only asks for the facts, from which the host takes its name.
    package var isGreeting = false
    package var failures: [ProgramFailure] = []
    /// The sessions that its programs were just told to identify.
    package var turnsBegun: [SessionID] = []
    /// Names the run of `exec`, and counts its messages. They use several connections, and can overtake each other.
    package var run: UInt64 = 0
    package var serial: UInt64 = 0
    package var presence: HostPresence?

    /// Whether it says more than its requests.
    package var hasNews: Bool {
        looks || !clusters.isEmpty || !startedAs.isEmpty || !failures.isEmpty || !turnsBegun.isEmpty
            || presence != nil
    }

    package init() {}

    /// What the node asks the coordinator; nil for what a voter would not understand.
    package func shardRequests(of application: ApplicationID, _ facts: HostFacts, offersShortLeases: Bool)
        -> [ShardRequest?]
    {
        requests.map { request in
            switch request {
            case .claim(var claim):
                if !offersShortLeases { claim.abilities.remove(.shortLease) }
                if facts.version == nil || facts.version == claim.otherVersion { claim.otherVersion = nil }
                if facts.needsSigns, !claim.hasSigns, claim.offer == nil { return nil }
                return facts.grantsClusters && !isGreeting ? .claim(application, claim) : nil
            case .beat(let session, var report):
                if !offersShortLeases { report.standby?.wantsShortLease = false }
                report.extra = JSONText.compacted(report.extra, bytesMax: SessionReport.extraBytesMax) ?? []
                // Both together would not fit a message.
                if report.progress?.hasEvents == true || report.load != nil, report.extra.count > 128 {
                    report.extra = []
                }
                if report.progress?.hasEvents == true, report.load != nil { report.extra = [] }
                return .beat(application, session, report)
            case .identify(let session, let turn):
                return facts.grantsClusters ? .identify(application, session, turn) : nil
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
        /// It runs without a lease, connected or not. To other nodes it is `lost`.
        case alone, aloneAndDown
        /// It is up, and reports that to another node, which may be out of reach.
        case upElsewhere

        package var isUnleased: Bool { self == .lost || self == .alone || self == .aloneAndDown }
    }

    /// `exec` does not know `--namespace`.
    package static let samples = SampleNames(namespace: "discord")

    package var identity: String
    package var fleet: String
    package var shards: [Int]
    package var state: State
    /// The body of an Argus heartbeat; empty if the former figures stand.
    package var figures: [UInt8]
    package var adapter = AdapterKind.other
    /// The label or the commit of its program; empty if that is unknown, or none runs.
    package var version = ""
    package static let versionBytesMax = 64
    /// The id of the bot that its program logs in as; zero if that is unknown.
    package var bot: UInt64 = 0
    /// Whether its program has attached an adapter.
    package var hasAdapter = false

    package init(identity: String, fleet: String, shards: [Int], state: State, figures: [UInt8] = []) {
        (self.identity, self.fleet, self.shards, self.state, self.figures) = (
            identity, fleet, shards, state, figures
        )
    }
}

/// The node's answer to a `HostMessage`.
package struct HostReply: Sendable {
    package typealias Item = (answer: ShardAnswer, lifelines: [String])

    package var facts: HostFacts
    /// One for each request.
    package var items: [Item]
    package var peerKey: PeerKey?

    /// Gives back the grants of a host that has hung up before their answer, and so has started nothing on them.
    package static func undoing(_ answers: [ShardAnswer?], of application: ApplicationID) -> [ShardRequest] {
        answers.flatMap { answer -> [ShardRequest] in
            guard case .claimed(let grant) = answer else { return [] }
            return grant.sessions.map { .disconnect(application, $0) }
        }
    }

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
