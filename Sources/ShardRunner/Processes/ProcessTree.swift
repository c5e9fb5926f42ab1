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
        guard let folder = opendir("/proc") else { return [] }
        defer { closedir(folder) }
        var children: [pid_t: [pid_t]] = [:]
        while let entry = readdir(folder) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            guard let process = pid_t(name), let stat = try? FileAccess.read("/proc/\(name)/stat"),
                // `number (name) state parent`, where the name can contain anything.
                let fields = String(decoding: stat, as: UTF8.self).split(separator: ")").last?
                    .split(separator: " "), fields.count > 1, let parent = pid_t(fields[1])
            else { continue }
            children[parent, default: []].append(process)
        }
        var found = (children[root] ?? []).filter { !others.contains($0) }
        var next = 0
        while next < found.count {
            found += children[found[next]] ?? []
            next += 1
        }
        return found
    }
}
