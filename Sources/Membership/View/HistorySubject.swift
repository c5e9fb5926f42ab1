/// A cluster, a fleet or all clusters, whose metrics over time somebody looks at.
package enum HistorySubject: Hashable, Sendable {
    case cluster(ClusterIdentity)
    case fleet(FleetName)
    /// All clusters together.
    case all
}
