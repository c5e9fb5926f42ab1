import Sharding

/// The most processes that a host runs, and what to set if a bot needs more.
package struct ProcessCeiling: Sendable {
    package static let processesMax = 256

    package let count: Int
    private let limit: HostShare.Limit
    private let filesAllow: Int
    private let shardsEach: Int

    /// - Parameter filesAllow: how many processes fit the limit of open files.
    package init(_ limit: HostShare.Limit, filesAllow: Int, shardsEach: Int) {
        (self.limit, self.filesAllow, self.shardsEach) = (limit, filesAllow, shardsEach)
        count = min(limit.count, filesAllow)
    }

    /// - Returns: nil if so many hosts like this one can run all shards.
    package func shortage(shards: Int, hosts: Int) -> String? {
        guard count * hosts * shardsEach < shards else { return nil }
        let clusters = (shards + shardsEach - 1) / shardsEach
        let share = (clusters + hosts - 1) / hosts
        // Twice the share leaves room for failovers, standbys and growth.
        let wanted = min(2 * share, Self.processesMax)
        var remedies: [String] = []
        if share <= Self.processesMax {
            let steps = [
                limit.count < share ? "set \(limit.flag) \(wanted)" : nil,
                filesAllow < share ? "raise the hard limit of open files to \(FileLimit.filesForAll)" : nil,
            ]
            remedies.append(steps.compactMap(\.self).joined(separator: " and "))
        }
        let sizes = [2, 4, 8, 16, ClusterClaim.shardsMax].filter { count * hosts * $0 >= shards }
        if let size = sizes.first(where: { count * hosts * $0 >= 2 * shards }) ?? sizes.last {
            remedies.append("set --shards \(size), with the library's auto-sharded client")
        }
        let each = hosts == 1 ? "" : ", or \(share) on each of \(hosts) hosts"
        return """
            The bot's \(shards) shards need \(clusters) processes\(each), but this host has room for \(count). \
            To run them all, \((remedies + ["add hosts"]).joined(separator: "; or ")).
            """
    }
}
