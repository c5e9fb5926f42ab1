/// The body of `POST /fleet/register`, checked and bounded.
package struct Registration: Hashable, Sendable {
    /// 1 to 256 bytes of UTF-8.
    package var identity: String
    /// 1 to 256 bytes; `default` where the client left it out.
    package var fleet: String
    /// At most 64 bytes.
    package var version: String
    /// At most 259 bytes.
    package var scrapeTarget: String
    package var lease: String?
    /// Whether it only claims a number for a bot that is yet to come. The cluster is down, and leased to nobody.
    package var isReservation = false
    /// Numbers that are used up before this cluster gets its own.
    package var unused: UnusedNumbers?

    /// The version of a cluster for which `exec` reports. A bot that reports itself takes such a cluster over.
    package static let standInVersion = "exec"

    package init(identity: String, fleet: String, version: String, scrapeTarget: String, lease: String?) {
        self.identity = identity
        self.fleet = fleet
        self.version = version
        self.scrapeTarget = scrapeTarget
        self.lease = lease
    }
}
