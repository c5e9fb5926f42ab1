package import GossipCore
package import Membership

/// Something that is wrong: since when, why, and what to do. The view, `doctor`, `/metrics`, the webhooks and
/// the log show it; none of them judges for itself.
package struct Problem: Hashable, Sendable {
    package enum Severity: String, Comparable, Sendable {
        /// Good to know, but nothing is wrong.
        case notice
        /// Something is wrong, and bots run.
        case warning
        /// A bot does not run, or not everywhere.
        case down

        package static func < (left: Severity, right: Severity) -> Bool { left.rank < right.rank }

        private var rank: Int {
            switch self {
            case .notice: 0
            case .warning: 1
            case .down: 2
            }
        }
    }

    /// The kinds of problems, as `/v1/overview` and `rollcall_problem` name them.
    package enum Kind: String, CaseIterable, Sendable {
        case botDown = "bot down"
        case clusterDown = "cluster down"
        case clusterPending = "cluster pending"
        case clusterDisconnected = "cluster disconnected"
        case sharedIdentity = "shared identity"
        case similarFleets = "similar fleets"
        case nodeDead = "node dead"
        case nodeSuspect = "node suspect"
        case nodeLeft = "node left"
        case nodeRemoved = "node removed"
        case nodeAlone = "node alone"
        case noVoters = "no voters"
        case noMajority = "no majority"
        case voters
        case oldCopy = "old copy"
        case limit
        case prometheus
        case quarrel
        case poolSize = "pool size"
        case resize
        case maxShards = "max shards"
        case identifies
        case refusedRequests = "refused requests"
        case weakSecret = "weak secret"
        case groupKey = "group key"
        case otherGroupKey = "other group key"
        case disk
        case slowDisk = "slow disk"
        case unreachable
        case hiddenNode = "hidden node"
        case pathMTU = "path mtu"
        case outOfSync = "out of sync"
        case clock
        case clone
        case name
        case settings
        case drained
        case shardDisconnected = "shard disconnected"
        case shardStarting = "shard starting"
        case crashLoop = "crash loop"
        case botToken = "bot token"
        case extra
        case notKnown = "not known"
        case upgrade
        case outdatedNode = "outdated node"
        case webhook
        case certificate
        case margin
        case spares
        case link
        case calls
        case unreported
        case witness
        case load
        case memory
        case memoryLimit = "memory limit"
        case balance
        case versions
        case cannotStart = "cannot start"
        case restLimit = "rest limit"
        case noSigns = "no signs"
        case deploy
        case failingCommands = "failing commands"
        case crashes
        case stop
    }

    /// Whether the operator has to act. The raw values are those of `/v1/overview`.
    package enum Action: String, Sendable {
        case none
        /// Rollcall is repairing it.
        case wait
        case soon, now
    }

    /// Names a problem while it lasts, whatever becomes of it.
    package struct Key: Hashable, Comparable, Sendable {
        package var kind: Kind
        package var subject: String

        package static func < (left: Key, right: Key) -> Bool {
            (left.kind.rawValue, left.subject) < (right.kind.rawValue, right.subject)
        }
    }

    package var key: Key { Key(kind: kind, subject: subject) }

    package var kind: Kind
    /// The name of the node, cluster, fleet or application that it is about; empty for the whole mesh.
    package var subject: String
    package var severity: Severity
    /// nil if no node saw it begin.
    package var since: WallTime?
    /// The shards that are offline because of it. It began with the first of their outages.
    package var shards: [Int]
    package var what: Phrase
    package var why: Phrase
    package var remedy: Phrase
    /// What else is wrong because of it.
    package var consequences: [Phrase] = []
    var isBeingRepaired = false
    /// Whether it cannot pass by itself, so that it is reported without delay.
    var isCertain = false
    /// While these shards stay offline, their outage tells this problem.
    var crashedShards: [Int] = []
    /// By application: the shards whose outage is part of this story.
    var explains: [String: Set<Int>] = [:]
    /// The hosts of `exec` whose loss it tells.
    var lostHosts: [NodeID] = []

    package var action: Action {
        if isBeingRepaired { return .wait }
        return severity == .down || kind == .failingCommands ? .now : severity == .warning ? .soon : .none
    }

    package init(
        _ kind: Kind, _ subject: String = "", _ severity: Severity, since: WallTime? = nil,
        shards: [Int] = [], _ what: Phrase,
        why: Phrase, remedy: Phrase, consequences: [Phrase] = []
    ) {
        self.kind = kind
        self.subject = subject
        self.severity = severity
        self.since = since
        self.shards = shards
        self.what = what
        self.why = why
        self.remedy = remedy
        self.consequences = consequences
    }
}

/// What a node says of the mesh to the people who run it.
package struct Judgement: Hashable, Sendable {
    package enum Bots: String, Codable, Sendable {
        /// All of them run.
        case up
        /// At least one does not, or stops soon.
        case down
        /// They start, are stopped, may be down, or do not report their connections, or this node does not know.
        case unknown
        /// There never was one.
        case none
    }

    package var bots = Bots.unknown
    /// The same in words.
    package var headline: Phrase = ""
    /// The worst ones first.
    package var problems: [Problem] = []
    /// Those that another one tells already. Only the metrics list them.
    package var implied: [Problem] = []
    var phases: [String: ClusterPhase] = [:]
    /// The headline of each stopped bot, by application. `bots` leaves these out.
    package var stops: [String: Phrase] = [:]
    package var margin = Margin()
    /// Whether this node lacks the news to tell whether the bots run, and no problem says so yet. That lasts 15 s at most.
    package var isPending = false

    package init() {}

    /// Whether somebody has to do something.
    package var isHealthy: Bool { problems.allSatisfy { $0.severity == .notice } }

    /// Those that concern a shard pool, also by what they do to it.
    package func problems(of pool: ShardPool) -> [Problem] {
        problems.filter { problem in
            problem.subject == pool.name && problem.kind.isOfPool || problem.explains[pool.name] != nil
                || problem.consequences.contains { $0.names(shardsOf: pool.name) }
        }
    }
}

extension Problem.Kind {
    /// Whether only the node with this problem knows of it. All nodes see the others.
    package var isLocal: Bool {
        switch self {
        case .notKnown, .refusedRequests, .weakSecret, .otherGroupKey, .clone, .maxShards, .drained, .pathMTU,
            .outOfSync,
            .nodeAlone, .sharedIdentity, .hiddenNode:
            true
        default: false
        }
    }

    /// Whether a node reports it about itself (`HostProblems`).
    package var isOfHost: Bool {
        [.disk, .slowDisk, .unreachable, .oldCopy, .certificate, .webhook].contains(self)
    }

    var isOfPool: Bool {
        switch self {
        case .botDown, .poolSize, .resize, .maxShards, .identifies, .shardDisconnected, .shardStarting,
            .crashLoop, .botToken, .extra, .spares, .unreported, .witness, .load, .memory, .memoryLimit,
            .balance, .versions, .cannotStart, .restLimit, .noSigns, .deploy, .failingCommands, .crashes,
            .stop:
            true
        default: false
        }
    }
}
