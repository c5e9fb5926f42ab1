import GossipCore
import Membership
import Sharding

/// The number of hosts that an autoscaler is told (docs/operating/load.md, How many hosts).
enum ScaleTarget {
    static func hosts(of pool: ShardPool, in picture: FleetPicture) -> Int? {
        // A stopped bot has no load, but needs its hosts for the resume.
        if pool.stop.isStopped { return nil }
        return pool.wishedHosts.flatMap {
            hosts(
                wished: $0, heard: pool.nodeLoads.reduce(0) { $0 + $1.hosts },
                missing: picture.members.count { [.suspect, .dead].contains($0.record.state) })
        }
    }

    /// - Returns: nil if the autoscaler, which counts missing hosts too, might remove a healthy one.
    static func hosts(wished: Int, heard: Int, missing: Int) -> Int? {
        // Kubernetes ignores changes of up to a tenth.
        let target = wished > heard ? wished + heard / 10 : wished
        return missing == 0 || target >= heard + missing ? target : nil
    }
}
