import FoundationEssentials
import GossipRuntime
import Sharding

/// What tells this host from a copy of it, and this boot from earlier ones (docs/internals/fail-open.md).
package enum ThisHost {
    /// nil where the kernel does not tell.
    static let boot: UInt64? = text("/proc/sys/kernel/random/boot_id").map { Shards.hash($0) }

    /// The permanent addresses of its network cards.
    static var hardware: String {
        let cards = (try? FileManager.default.contentsOfDirectory(atPath: "/sys/class/net")) ?? []
        return cards.map { "/sys/class/net/" + $0 }.filter {
            FileAccess.exists($0 + "/device") && text($0 + "/addr_assign_type") == "0\n"
        }
        .compactMap { text($0 + "/address") }.sorted().joined()
    }

    /// `HostFacts.listener`.
    package static func listener(port: UInt16) -> UInt64? { boot.map { $0 ^ UInt64(port) } }

    private static func text(_ path: String) -> String? {
        (try? FileAccess.read(path)).flatMap { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
    }
}
