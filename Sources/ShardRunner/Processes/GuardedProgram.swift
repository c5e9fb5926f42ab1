package import CProcess
package import GossipCore
package import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A program that `exec` runs on a shard, and its guard.
package final class GuardedProgram {
    private let guardian: pid_t
    /// nil until the guard has started it.
    private var program: pid_t?
    private let socket: Int32
    private var end: Instant
    private var exitCode: Int32?
    /// Whether the guard was killed. Then it has left its program behind.
    private var isOrphaned = false
    /// Children that this process had before, as a shell may leave them to `exec`.
    private let others: [pid_t]

    /// - Parameters:
    ///   - command: the program and its arguments.
    ///   - patience: how long it has to end after SIGTERM.
    ///   - end: until when it may run. SIGTERM comes `patience` before that.
    package init(
        _ command: [String], _ environment: [String: String], patience: Instant.Span, until end: Instant,
        lifelines: Lifelines?
    ) throws(Failure) {
        // What a killed guard leaves behind becomes a child of this process.
        cprocess_adopt_orphans()
        others = ProcessTree.descendants(of: getpid())
        do throws(Errno) {
            let (own, other) = try GuardSocket.makePair()
            defer { GuardSocket.end(other) }
            socket = own
            self.end = end
            GuardSocket.waitNoMore(own)
            GuardSocket.send(UInt64(max(patience.nanoseconds, 0)), to: own)
            GuardSocket.send(end.nanoseconds, to: own)
            guardian = try ProcessStart.spawn(
                ProcessStart.ownExecutable, [ProgramGuard.name] + command, environment, socket: other,
                passing: lifelines?.anchor)
        } catch {
            throw .failed("Cannot start a process: \(error).")
        }
    }

    deinit { GuardSocket.end(socket) }

    /// Allows the program to run until `new`.
    package func run(until new: Instant) {
        end = new
        GuardSocket.send(end.nanoseconds, to: socket)
    }

    package func send(_ signal: Int32) {
        if let program { _ = kill(program, signal) }
    }

    /// Looks whether the program has ended. Call it often: it also ends the program if the guard cannot.
    /// - Parameter onChildExit: gets the id and exit code of each other child that has ended.
    /// - Returns: its exit code; nil while it runs.
    package func poll(onChildExit: (pid_t, Int32) -> Void) -> Int32? {
        program = program ?? GuardSocket.receive(from: socket).map { pid_t(truncatingIfNeeded: $0) }
        var (status, process) = (Int32(0), pid_t())
        repeat {
            // If `exec` is the first process of a container, all orphans there are its children.
            process = waitpid(-1, &status, WNOHANG)
            if process == guardian {
                exitCode = ProgramExit.code(status)
                isOrphaned = status & 0x7F != 0
            } else if process > 0 {
                onChildExit(process, ProgramExit.code(status))
            }
        } while process > 0
        if exitCode == nil, Clocks.monotonic() > end + .milliseconds(800) {
            ProcessTree.end(group: program, below: guardian)
            _ = kill(guardian, SIGKILL)
        }
        if isOrphaned, ProcessTree.end(group: program, below: getpid(), except: others) { return nil }
        return exitCode
    }
}
