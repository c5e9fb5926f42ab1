package import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A service of the package.
package struct HostService {
    /// `rollcall`, or `rollcall@NAME` for a further node.
    package let unit: String

    package init(unit: String) {
        self.unit = unit
    }

    package var stateDirectory: String { "/var/lib/\(unit)" }

    /// The package brings the units `rollcall` and `rollcall@`.
    package var isInstalled: Bool {
        FileAccess.exists("/run/systemd/system")
            && ["/etc", "/usr/lib", "/lib"].contains {
                FileAccess.exists("\($0)/systemd/system/rollcall.service")
            }
    }

    /// Starts it now and at each boot.
    package func start() throws(Failure) { try control("enable --quiet --now") }

    /// Starts it anew, also if it does not run.
    package func restart() throws(Failure) {
        try control("enable --quiet")
        try control("restart")
    }

    package var startFailure: Failure {
        .failed("The service did not start. `journalctl -u \(unit)` says why.")
    }

    private func control(_ verb: String) throws(Failure) {
        guard system("systemctl \(verb) \(unit).service") == 0 else { throw startFailure }
    }
}
