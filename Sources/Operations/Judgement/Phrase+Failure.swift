package import Membership

extension Phrase {
    /// Says where and how a cluster failed, and which command shows its output.
    package static func failure(
        _ failure: ClusterFailure, of cluster: FleetPicture.Cluster, in picture: FleetPicture
    ) -> Phrase {
        """
        \(failure.wasStandby ? "The standby of " : "")\(cluster: cluster) failed at \(node: picture.name(of: failure.node)) \
        (\(failure.reason)). Its last lines: \(command: shell(["member-agent", "shards", "--why", cluster.name]))
        """
    }
}
