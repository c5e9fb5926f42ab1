import GossipCore
import Membership

/// One fault of a bot under `exec --processes`, as facts. `Diagnosis` finds them, and `Incident+Words` tells them.
struct Incident {
    enum Cause {
        case hostLost(MemberRecord)
        /// Its program has ended. `count` is the number of its failures in the last minutes.
        case failed(count: Int)
        /// Its `exec` does not report, or has not brought it back.
        case offline(lastAt: [NodeID])
        case hung(at: [NodeID])
        case disconnected(at: [NodeID], closeCodes: [Int], isEverywhere: Bool)
        case noLogin(at: [NodeID])
        case otherVersions([String], at: [NodeID], deployed: String)
        /// These hosts run no cluster yet.
        case otherVersionOnDisk(at: [NodeID], deployed: String)
        /// The affected clusters still run their former processes.
        case halfDeployed
        /// The affected clusters still run their former processes. There may be none.
        case unfinishedDeploy(UnfinishedDeploy)
        case missedDeploy(at: [NodeID])
        case failingCommands(at: [NodeID])
        case crashes(latest: ClusterFailure, of: FleetPicture.Cluster)
        case cannotStart(at: [NodeID], (cluster: FleetPicture.Cluster, failure: ClusterFailure)?)
    }

    /// What Rollcall does for some shards.
    enum Response {
        /// `to` is empty until hosts are chosen.
        case moves(to: [NodeID], secondsLeft: Int)
        case restarts
        case startsStandby(at: [NodeID])
        case willTryStandby
        case lacksRoom(processes: Int)
        case nothing
    }

    struct Impact {
        var pool: ShardPool
        var shards: [Int]
        var response: Response
    }

    var cause: Cause
    /// Only a lost host has none, or several.
    var impacts: [Impact]

    var action: Problem.Action {
        switch cause {
        case .otherVersions, .halfDeployed, .unfinishedDeploy, .missedDeploy, .crashes, .cannotStart:
            return .soon
        case .otherVersionOnDisk: return .none
        case .failed(let count) where count > 1: return .now
        default: break
        }
        let isRepaired = impacts.allSatisfy {
            switch $0.response {
            case .moves, .restarts, .startsStandby, .willTryStandby: true
            case .lacksRoom, .nothing: false
            }
        }
        return impacts.isEmpty ? .soon : isRepaired ? .wait : .now
    }
}

extension Judgement {
    /// Leaves one problem for each incident.
    mutating func setImpliedAside(_ evidence: Evidence) {
        implied = problems.filter { isImplied($0) || endsFailover($0, evidence) }
        problems = problems.filter { !implied.contains($0) }
    }

    /// The news that a moved cluster is up can overtake that of its shards.
    private func endsFailover(_ problem: Problem, _ evidence: Evidence) -> Bool {
        guard problem.kind == .botDown, problem.isBeingRepaired,
            problems.contains(where: { $0.kind == .nodeDead }),
            let pool = evidence.picture.pools.first(where: { $0.name == problem.subject })
        else { return false }
        return Set(evidence.clusters(of: pool).filter(\.isUp).flatMap(\.shardIDs)).isSuperset(
            of: problem.shards)
    }

    private func isImplied(_ problem: Problem) -> Bool {
        switch problem.kind {
        case .nodeAlone: problems.contains { $0.kind == .noMajority }
        case .spares: problems.contains { $0.action == .now && $0.explains[problem.subject] != nil }
        case .deploy, .crashes:
            !problem.crashedShards.isEmpty
                && problem.crashedShards.allSatisfy { shard in
                    problems.contains {
                        $0.subject == problem.subject && $0.action == .now && $0.shards.contains(shard)
                    }
                }
        case .botDown:
            !problem.shards.isEmpty
                && problem.shards.allSatisfy { shard in
                    problems.contains {
                        $0.severity == .down && $0.explains[problem.subject]?.contains(shard) == true
                    }
                }
        default: false
        }
    }
}
