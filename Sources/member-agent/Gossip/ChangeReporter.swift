import GossipCore
import GossipRuntime
import Logging
import Membership
import Sharding

/// Logs the changes that the roster reports: members, clusters, shards and voters. Only a cluster's home logs above
/// `debug` that it got a number, or went up or down. Else a thousand nodes would write the same line. If the home dies,
/// all nodes log that.
struct ChangeReporter {
    private let log: Logger
    private var throttle = LogThrottle()
    /// The status that was logged last.
    private var voting = VotingStatus()
    private var refusals: [Findings.Refusal] = []
    /// A voter that leaves does not count itself, so the only one could warn of no majority when it stops.
    var isLeaving = false

    /// Whether bots run on without a majority.
    private let terms: ShardTerms
    private let applications: [ApplicationID: String]
    private let own: NodeID
    private var names: [NodeID: String]

    /// - Parameters:
    ///   - applications: for their names in the log.
    ///   - own: this node, for which the roster reports no changes.
    init(
        log: Logger, applications: [ShardApplication], own: (id: NodeID, name: String),
        terms: ShardTerms
    ) {
        self.log = log
        self.terms = terms
        self.own = own.id
        names = [own.id: own.name]
        self.applications = Dictionary(
            applications.map { ($0.id, $0.name) }, uniquingKeysWith: { first, _ in first })
    }

    mutating func report(_ change: Change) {
        switch change {
        case .member(let record, let previous):
            names[record.id] = record.state == .forgotten ? nil : record.name
            report(record, previous: previous)
        case .clusterRegistered(let identity, let fleet):
            log.debug("cluster registered", metadata: ["identity": "\(identity)", "fleet": "\(fleet)"])
        case .clusterNumbered(let identity, let fleet, let number, let home):
            log.log(
                level: home == own ? .info : .debug, "cluster numbered",
                metadata: ["identity": "\(identity)", "fleet": "\(fleet)", "number": "\(number.value)"])
        case .clusterForgotten(let identity):
            log.info("cluster forgotten", metadata: ["identity": "\(identity)"])
        case .clusterUp(let identity, let home):
            log.log(level: home == own ? .info : .debug, "cluster up", metadata: ["identity": "\(identity)"])
        case .clusterDown(let identity, let reason, let home):
            // A cluster of `exec` is down at each start, and `exec` logs the failures.
            log.log(
                level: home != own ? .debug : reason == .disconnected ? .info : .warning, "cluster down",
                metadata: ["identity": "\(identity)", "reason": "\(reason.label)"])
        case .votersChanged(let voting):
            report(voting)
        case .startedOver:
            log.notice("this node joined the other mesh with the same group key; its clusters register again")
        case .resolveSeeds:
            log.debug("resolving the addresses of --join")
        case .cloned(_, isLater: true): break  // The last line of this process says it.
        case .cloned(let address, isLater: false):
            guard throttle.allows("cloned \(address)", at: Clocks.monotonic()) else { return }
            log.error(
                "two nodes run with copies of one state directory; keep the one that ran first, and stop the other",
                metadata: ["address": "\(address)"])
        case .nameConflict(let one, let other):
            guard throttle.allows("name \(one) \(other)", at: Clocks.monotonic()) else { return }
            log.error(
                "two nodes have the same name; change --name on one of them",
                metadata: ["node": "\(one)", "other": "\(other)"])
        case .keyring(let keyring):
            log.notice(
                keyring.keys.count == 1 ? "changed to the new group key" : "the group key is being changed",
                metadata: ["keys": "\(keyring.keys.map(\.hint.description).joined(separator: " "))"])
        case .discordIsDue(let application):
            log.debug("asking Discord", metadata: ["application": "\(name(application))"])
        case .shard(let application, let shard, let change):
            report(change, of: shard, of: name(application))
        case .history: break
        case .left:
            log.info("left the mesh")
        }
    }

    /// Warns of clients that still send requests without a valid token.
    mutating func report(_ refusals: [Findings.Refusal]) {
        for refusal in refusals {
            let former = self.refusals.first { $0.address == refusal.address }?.count ?? 0
            guard refusal.count > former,
                throttle.allows("refused \(refusal.address)", at: Clocks.monotonic())
            else { continue }
            log.warning(
                "requests with a wrong token",
                metadata: ["address": "\(refusal.address)", "count": "\(refusal.count)"])
        }
        self.refusals = refusals
    }

    private func name(_ application: ApplicationID) -> String {
        applications[application] ?? application.description
    }

    private func report(_ change: ShardChange, of shard: Int, of application: String) {
        var metadata: Logger.Metadata = ["application": "\(application)", "shard": "\(shard)"]
        switch change {
        case .held(let home):
            metadata["home"] = "\(names[home] ?? home.description)"
            log.info("shard held", metadata: metadata)
        case .ended: log.info("shard session ended; the shard is free soon", metadata: metadata)
        case .lost: log.warning("shard lost: its node is dead or has left", metadata: metadata)
        case .free: log.info("shard free", metadata: metadata)
        }
    }

    private mutating func report(_ now: VotingStatus) {
        let former = voting
        voting = now
        if now.epoch != former.epoch || now.lineage != former.lineage, let epoch = now.epoch {
            log.notice(
                "voters changed",
                metadata: [
                    "epoch": "\(epoch.number)", "voters": "\(now.voters.count)", "votes": "\(now.isVoter)",
                    "lineage": "\(now.lineage?.description ?? "")",
                ])
        }
        if now.isVoter != former.isVoter {
            log.info(now.isVoter ? "this node is now a voter" : "this node is no longer a voter")
        }
        if now.hasMajority != former.hasMajority, now.epoch != nil {
            if now.hasMajority {
                log.notice("majority of the voters reached")
            } else if !isLeaving {
                let bots =
                    terms.runsWithoutMajority
                    ? "bots run on, but two may run one shard"
                    : terms.asksWitness
                        ? "bots run on only as the witness allows" : "bots stop when their shard leases end"
                log.warning("no majority of the voters; \(bots), and new clusters get no number")
            }
        }
        if now.isResigned, !former.isResigned {
            log.error(
                "the state directory is an old copy, so this node cannot vote until a majority of the others repairs it; see `member-agent doctor`"
            )
        }
        report(now.quarrel, former: former.quarrel, own: now.lineage)
    }

    private func report(_ quarrel: Quarrel?, former: Quarrel?, own: Lineage?) {
        guard let quarrel else {
            if former != nil { log.notice("the other mesh is gone") }
            return
        }
        let metadata: Logger.Metadata = [
            "address": "\(quarrel.address)", "theirs": "\(quarrel.lineage)",
            "ours": "\(own?.description ?? "none")",
        ]
        if quarrel.lineage != former?.lineage {
            log.warning("found another mesh with the same group key", metadata: metadata)
        }
        guard let yielding = quarrel.yielding, yielding != former?.yielding else { return }
        log.error(
            """
            bots of both meshes would run the same shards, so \(yielding == own ? "this" : "the other") mesh gives out \
            none; choose one of them, see doctor
            """, metadata: metadata)
    }

    /// Warns if there are still no voters some seconds after the start.
    /// - Parameters:
    ///   - founder: the host that founds them; nil if `--bootstrap-expect` says who does.
    ///   - expected: `--bootstrap-expect`.
    ///   - hasLostState: whether this host has belonged to a mesh before.
    func remind(_ voting: VotingStatus, founder: Endpoint?, expected: Int, hasLostState: Bool = false) {
        if voting.lineage == nil, hasLostState {
            log.warning(
                "no voters yet, so clusters get no numbers; this host has not found its mesh, and founds no other, see doctor"
            )
        } else if voting.lineage == nil, let founder {
            log.warning(
                """
                no voters yet, so clusters get no numbers; start \(founder), the first host of --join, or one node \
                with --bootstrap-expect 1
                """)
        } else if let lineage = voting.awaitedLineage {
            log.warning(
                "no voters yet, so clusters get no numbers; this node joins only one mesh, and has not found it, see doctor",
                metadata: ["lineage": "\(lineage)"])
        } else if voting.lacksFounder {
            log.warning(
                """
                no voters, so clusters get no numbers; set --join to a node of an existing mesh, or start one node \
                of a new mesh with --bootstrap-expect 1
                """)
        } else if voting.isFounding {
            log.warning(
                "no voters yet; waiting for as many nodes as --bootstrap-expect says",
                metadata: ["expected": "\(expected)"])
        }
    }

    private func report(_ record: MemberRecord, previous: MemberState?) {
        let metadata: Logger.Metadata = [
            "name": "\(record.name)", "address": "\(record.gossip)", "region": "\(record.region)",
        ]
        switch record.state {
        case .alive where previous == .alive: log.debug("member changed", metadata: metadata)
        case .alive: log.info("member alive", metadata: metadata)
        case .suspect: log.info("member suspect", metadata: metadata)
        case .dead: log.warning("member dead", metadata: metadata)
        case .left: log.info("member left", metadata: metadata)
        case .forgotten: log.info("member forgotten", metadata: metadata)
        }
    }
}
