import CRollcallProcess

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The children of `exec`. Only this reaps them, since any wait takes the child of any place.
package final class ChildProcesses {
    package struct Exit {
        package let process: Int32
        package let code: Int32
        let wasKilled: Bool
    }

    /// Children that this process had before, as a shell may leave them to `exec`.
    private let inherited: [pid_t]
    var guards: Set<pid_t> = []

    package init() {
        // What a killed guard leaves behind becomes a child of this process.
        cprocess_adopt_orphans()
        _ = ProcessStart.inherited
        inherited = ProcessTree.descendants(of: getpid())
    }

    /// If `exec` is the first process of a container, all orphans there are among them.
    package func reap() -> [Exit] {
        var (exits, status) = ([Exit](), Int32(0))
        while case let process = waitpid(-1, &status, WNOHANG), process > 0 {
            guards.remove(process)
            exits.append(
                Exit(process: process, code: ProgramExit.code(status), wasKilled: status & 0x7F != 0))
        }
        return exits
    }

    /// Kills what a killed guard has left behind.
    /// - Returns: whether there was anything.
    func endOrphans(group: pid_t?) -> Bool {
        ProcessTree.end(group: group, below: getpid(), except: inherited + guards)
    }
}
