#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// This process's limit of open files, and how many programs fit into it (docs/reference/limits.md).
package enum FileLimit {
    /// Three for the lifeline; two each for the output, the channel and calls; one each for the guard, `NOTIFY_SOCKET`, the
    /// sockets' directory and the process name.
    static let filesPerProgram = 13
    /// About 25 for event loops and signals. The others are for requests and readiness probes.
    private static let filesReserved = 96
    /// Starts and lifelines leave these, so that the running programs keep their beats.
    static let filesForBeats = 16
    /// Enough for 256 programs.
    static let filesForAll = 4_096
    /// Enough even beside a node of 0.5.0, which takes a lifeline and a connection for each shard.
    private static let filesWanted = 32_768

    /// The soft limit that this process was started with. Its programs get it too: `select` fails above 1,024.
    static let inherited = soft

    package static var soft: Int { Int(clamping: limits.rlim_cur) }

    package static var remedy: String {
        "Raise the limit of \(soft) open files (`ulimit -n`, or LimitNOFILE under systemd)"
    }

    /// Raises the soft limit as far as the hard one allows.
    /// - Returns: how many programs fit.
    package static func raise() -> Int {
        setSoft(max(inherited, filesWanted))
        return max(soft - ProcessStart.inherited.count - filesReserved, 0) / filesPerProgram
    }

    static func setSoft(_ count: Int) {
        var new = limits
        new.rlim_cur = min(rlim_t(clamping: count), new.rlim_max)
        setrlimit(resource, &new)
    }

    /// - Returns: the cause and its remedy; nil if this many further files can be opened.
    package static func shortage(of count: Int) -> String? {
        // It opens none to find out, since Dispatch ends the process if one of its threads gets no file meanwhile.
        var (number, free) = (Int32(clamping: soft), 0)
        // The highest numbers are the last to be taken.
        while free < count, number > 0 {
            number -= 1
            if fcntl(number, F_GETFD) < 0 { free += 1 }
        }
        return free < count ? "Too many open files. \(remedy)." : nil
    }

    /// Whether at most this many files are left.
    package static func isWithin(_ count: Int) -> Bool { shortage(of: count + 1) != nil }

    private static var limits: rlimit {
        var limits = rlimit(rlim_cur: 1_024, rlim_max: 1_024)
        getrlimit(resource, &limits)
        return limits
    }

    #if canImport(Glibc)
        private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #else
        private static let resource = RLIMIT_NOFILE
    #endif
}
