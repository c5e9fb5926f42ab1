import Sharding

extension Problem {
    /// The sentence that says that this problem has ended.
    ///
    /// It must be true however the problem ended: a dead node may have come back, or an operator may have forgotten it. It uses
    /// only the kind and the subject, because `what` describes the problem's last state.
    package var allClear: Phrase {
        let node: Phrase = "\(node: subject)"
        let fleet: Phrase = "\(fleet: subject)"
        let ofPool: Phrase = subject == ShardApplication.defaultName ? "" : " of \(subject)"
        return switch kind {
        case .botDown: "Shards\(ofPool) are no longer without a bot"
        case .clusterDown: "No cluster of \(fleet) is missing its heartbeats any more"
        case .clusterPending: "No cluster of \(fleet) waits for a number any more"
        case .clusterDisconnected: "No cluster of \(fleet) reports a disconnected shard any more"
        case .sharedIdentity: "The identity \(command: subject) is no longer used by two bots"
        case .similarFleets: "No other fleet has a name like \(fleet) any more"
        case .nodeDead where subject.isEmpty: "The mass failure of nodes has ended"
        case .nodeDead where subject.hasPrefix(RegionProblems.subjectPrefix):
            "The \(subject) is no longer missing as a whole"
        case .nodeDead: "Node \(node) and its bots are no longer missing"
        case .nodeSuspect where subject.isEmpty: "The nodes are no longer suspect as a group"
        case .nodeSuspect: "Node \(node) is no longer suspect"
        case .nodeLeft: "No bot waits for node \(node) any more"
        case .nodeRemoved: "No cluster of \(fleet) is left at a removed node any more"
        case .nodeAlone: "Node \(node) is no longer cut off from the other nodes"
        case .noVoters: "The mesh has voters now"
        case .noMajority: "A majority of the voters can decide again"
        case .voters where subject.isEmpty: "The voters can store numbers again"
        case .voters: "There is no longer a shortage of nodes that can be voters"
        case .oldCopy: "The old state directory of node \(node) is no longer a problem"
        case .limit: "The mesh is no longer near its limit of \(subject)"
        case .prometheus where subject == PrometheusProblems.ambiguousSubject:
            "Cluster labels in Prometheus are no longer shared by several bots"
        case .prometheus where subject == PrometheusProblems.unmatchedSubject:
            "No running cluster lacks values because of its label in Prometheus any more"
        case .prometheus: "Reading Prometheus no longer fails"
        case .quarrel: "The conflict with another mesh has ended"
        case .poolSize: "The number of shards\(ofPool) is known now"
        case .resize: "The number of shards\(ofPool) no longer needs attention"
        case .maxShards: "--max-shards agrees with the number of shards\(ofPool) now"
        case .identifies: "Enough identifies\(ofPool) are left again"
        case .refusedRequests: "Requests from \(subject) are no longer being refused"
        case .weakSecret: "The secret is no longer exposed or easy to guess (\(subject))"
        case .groupKey where subject.isEmpty: "The change of the group key has ended"
        case .groupKey: "No node lacks the group key \(subject) any more"
        case .otherGroupKey: "\(subject) no longer sends with another group key"
        case .disk: "Node \(node) no longer reports a disk that takes no writes"
        case .slowDisk: "Node \(node) no longer reports a slow disk"
        case .hiddenNode: "The address of node \(node) is no longer a problem"
        case .unreachable: "Node \(node) is no longer unreachable"
        case .pathMTU: "The network of node \(node) no longer drops large datagrams"
        case .outOfSync: "Node \(node) is no longer out of sync"
        case .clock: "The clock of node \(node) no longer differs from the others"
        case .clone: "The copy of node \(node) is no longer heard"
        case .name: "Only one node has the name \(node) now"
        case .calls: "No node reports that calls fail to reach node \(node) any more"
        case .link: "No node reports a cut between \(subject) any more"
        case .settings where !subject.isEmpty: "--main-region is no longer a problem"
        case .settings: "The nodes have the same settings for shards now"
        case .drained where subject == "vote": "The majority no longer depends on a drained node"
        case .drained: "Node \(node) is no longer drained"
        case .shardDisconnected: "Shards\(ofPool) are no longer disconnected, hung or refused"
        case .shardStarting: "Shards\(ofPool) are no longer stuck while starting"
        case .crashLoop: "Shards\(ofPool) no longer identify again and again"
        case .extra: "The extra data of shards\(ofPool) is no longer dropped"
        case .botToken: "Discord no longer refuses the bot token\(ofPool)"
        case .notKnown: "Node \(node) knows the state of the shards again"
        case .upgrade: "The upgrade has ended"
        case .outdatedNode: "Node \(node) no longer runs an outdated release"
        case .webhook: "Delivery to \(command: subject) no longer fails"
        case .certificate: "Node \(node) no longer serves a certificate that is expired or about to be"
        case .margin where subject == "alerts": "The mesh no longer lacks a node that sends alerts"
        case .margin: "No voter is missing any more"
        case .spares: "No spare\(ofPool) is missing any more"
        }
    }
}
