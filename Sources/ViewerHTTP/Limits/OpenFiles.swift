#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// The system's limit of open files, and the number of connections that it allows.
enum OpenFiles {
    /// The most open connections. Further ones wait in the system's queue instead of failing.
    static var connectionsMax: Int {
        let allowed = Int(clamping: softLimit) - ViewerLimits.filesReserved
        return min(ViewerLimits.connectionsMax, max(allowed, ViewerLimits.filesReserved))
    }

    /// Raises the limit as far as it is needed and the system allows. Most systems begin with 1,024.
    static func raise() {
        var limit = rlimit()
        guard getrlimit(resource, &limit) == 0 else { return }
        let wanted = rlim_t(
            ViewerLimits.connectionsMax + ViewerLimits.filesReserved + ViewerLimits.otherSockets)
        guard limit.rlim_cur < wanted else { return }
        limit.rlim_cur = min(wanted, limit.rlim_max)
        setrlimit(resource, &limit)
    }

    private static var softLimit: UInt64 {
        var limit = rlimit()
        return getrlimit(resource, &limit) == 0 ? UInt64(limit.rlim_cur) : 1_024
    }

    #if canImport(Glibc)
        private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #else
        private static let resource = RLIMIT_NOFILE
    #endif
}
