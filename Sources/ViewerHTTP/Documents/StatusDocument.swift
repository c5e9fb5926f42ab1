import GossipCore
import Membership
import Operations

/// `GET /v1/status`: the state of this node.
enum StatusDocument {
    static func render(
        _ assessment: Assessment, _ configuration: ViewerConfiguration, _ refusals: [Findings.Refusal]
    ) -> JSONWriter {
        let (picture, margin) = (assessment.picture, assessment.judgement.margin)
        let status = picture.status
        var document = JSONWriter(capacity: 1_024)
        document.object { json in
            json.field("name", status.own.name)
            json.field("node_id", status.own.id.description)
            json.field("version", configuration.version)
            json.field("commit", picture.nodeNotices.notice(of: status.own)?.commit?.text)
            json.field("feature_level", FeatureLevel.current.number)
            json.field("mesh_level", picture.meshLevel.number)
            json.upgrade(picture)
            json.field("region", status.own.region)
            json.field("started_at", status.startedAt)
            if let validity = configuration.certificate?.validity {
                json.key("certificate")
                json.object { json in
                    json.field("starts_at", validity.lowerBound)
                    json.field("ends_at", validity.upperBound)
                }
            }
            json.key("members")
            json.object { json in
                json.field("alive", picture.count(of: .alive))
                json.field("suspect", picture.count(of: .suspect))
                json.field("dead", picture.count(of: .dead))
                json.field("left", picture.count(of: .left))
            }
            voters(status, in: picture, configuration, &json)
            json.field("hosts_that_may_fail", margin.hostsThatMayFail)
            json.margin(margin)
            json.field("synchronised", status.isSynchronised)
            json.key("map")
            json.object { json in
                json.field("entries", status.entries)
                // As text, because it is too large for a number in JavaScript.
                json.key("fingerprint")
                json.quoted { bytes in
                    for shift in stride(from: 56, through: 0, by: -8) {
                        bytes.appendHexadecimal(
                            UInt8(truncatingIfNeeded: status.fingerprint >> UInt64(shift)))
                    }
                }
            }
            json.key("group_keys")
            json.array { json in
                let keys = picture.nodeNotices.notice(of: status.own)?.keys ?? []
                for hint in keys { json.string(hint.description) }
            }
            json.key("traffic")
            json.object { traffic(status.traffic, &$0) }
            json.key("refused")
            json.array { json in
                for refusal in refusals {
                    json.object { json in
                        json.field("address", refusal.address)
                        json.field("count", refusal.count)
                    }
                }
            }
        }
        return document
    }

    private static func voters(
        _ status: FleetPicture.Status, in picture: FleetPicture, _ configuration: ViewerConfiguration,
        _ json: inout JSONWriter
    ) {
        let voting = status.voting
        json.key("epoch")
        if let epoch = voting.epoch { json.number(epoch.number) } else { json.null() }
        json.key("voters")
        json.array { json in
            for voter in voting.voters { json.string(picture.name(of: voter)) }
        }
        json.majority(status, configuration)
        json.field("lineage", voting.lineage?.description)
        json.field("is_voter", voting.isVoter)
        json.field("is_resigned", voting.isResigned)
        json.field("is_closed", voting.admitted != nil)
        json.founding(voting, configuration)
        json.quarrel(picture)
    }

    private static func traffic(_ traffic: Traffic, _ json: inout JSONWriter) {
        json.field("sent_bytes", traffic.sentBytes)
        json.field("received_bytes", traffic.receivedBytes)
        json.field("sent_datagrams", traffic.sentDatagrams)
        json.field("received_datagrams", traffic.receivedDatagrams)
        json.key("dropped")
        json.object { json in
            for reason in DropReason.allCases {
                json.key(text: reason.label)
                json.number(traffic[reason])
            }
        }
    }
}

extension FleetPicture {
    func count(of state: MemberState) -> Int { members.count { $0.record.state == state } }

    /// The name of a member, or the id if the member was forgotten.
    func name(of node: NodeID) -> String {
        members.first { $0.record.id == node }?.record.name ?? node.description
    }
}

extension JSONWriter {
    /// Whether the voters can decide, and what the bots do if not.
    mutating func majority(_ status: FleetPicture.Status, _ configuration: ViewerConfiguration) {
        field("has_majority", status.hasMajority)
        field(
            "without_majority",
            configuration.runsWithoutMajority ? "run" : configuration.asksWitness ? "witness" : "stop")
    }

    /// `upgrade`: which features wait for which nodes.
    mutating func upgrade(_ picture: FleetPicture) {
        key("upgrade")
        object { json in
            json.field("mesh_level", picture.meshLevel.number)
            json.key("waiting")
            json.array { json in
                for (feature, nodes) in UpgradeProgress(picture).waiting {
                    json.object { json in
                        json.field("feature", feature.rawValue)
                        json.field("level", feature.level.number)
                        json.key("nodes")
                        json.array { json in
                            for node in nodes { json.string(node) }
                        }
                    }
                }
            }
        }
    }

    /// Who founds the voters, while there are none.
    mutating func founding(_ voting: VotingStatus, _ configuration: ViewerConfiguration) {
        field("is_founding", voting.isFounding)
        field("founder", voting.lineage == nil ? configuration.founder : nil)
    }

    /// `quarrel`: a node of another mesh with the same group key, if one was found.
    mutating func quarrel(_ picture: FleetPicture) {
        key("quarrel")
        guard let quarrel = picture.status.voting.quarrel else { return null() }
        object { json in
            json.field("lineage", quarrel.lineage.description)
            json.field("member", picture.name(of: quarrel.member))
            json.field("address", quarrel.address.description)
            json.field("yielding", quarrel.yielding?.description)
        }
    }
}
