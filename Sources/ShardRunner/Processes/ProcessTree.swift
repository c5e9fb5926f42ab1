import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A program and the processes that it has started. Some may have process groups of their own, as the command of `su -c`
/// has.
enum ProcessTree {
    /// Kills a process group, and all processes below `root`.
    /// - Parameter others: children of `root` that are not killed.
    /// - Returns: whether there were any. Look again until there are none, because they may have started new ones. Those of
    ///   other users do not count, because this process may not end them.
    @discardableResult
    static func end(group: pid_t?, below root: pid_t, except others: [pid_t] = []) -> Bool {
        let descendants = descendants(of: root, except: others)
        let isGroupLeft = group.map { kill(-$0, SIGKILL) == 0 } ?? false
        let killed = descendants.filter { kill($0, SIGKILL) == 0 }
        return isGroupLeft || !killed.isEmpty
    }

    /// Empty where the system has no `/proc`.
    static func descendants(of root: pid_t, except others: [pid_t] = []) -> [pid_t] {
        ProcessTable().descendants(of: root, except: others)
    }
}
