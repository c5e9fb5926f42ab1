import GossipCore

/// Keeps an overtaken message of a host from undoing what the later one has said about a cluster.
struct HostOrder: Sendable {
    private var newest: [String: (run: UInt64, serial: UInt64, at: Instant)] = [:]

    mutating func admits(_ message: HostMessage, about cluster: String, at now: Instant) -> Bool {
        if let known = newest[cluster] {
            guard known.run != message.run || known.serial <= message.serial else { return false }
        } else {
            newest = newest.filter { now - $1.at < Clusters.hostSilence }
        }
        newest[cluster] = (message.run, message.serial, now)
        return true
    }
}
