import CRollcallProcess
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
    /// It becomes readable when the guard ends.
    package let socket: Int32
    private var end: Instant
    private var exitCode: Int32?
    /// Whether the guard was killed. Then it has left its program behind.
    private var isOrphaned = false
    private let children: ChildProcesses
    let tail: OutputTail
    /// `Termination.bot`.
    var bot: Int32? {
        didSet {
            if let bot, bot != oldValue { GuardSocket.send(ProgramGuard.botFlag | UInt64(bot), to: socket) }
        }
    }

    /// - Parameters:
    ///   - command: the program and its arguments.
    ///   - patience: how long it has to end after SIGTERM.
    ///   - end: until when it may run. SIGTERM comes `patience` before that.
    ///   - name: precedes each line of its output; nil if it shares the output of this process.
    package init(
        _ command: [String], _ environment: [String: String], patience: Instant.Span, until end: Instant,
        lifelines: Lifelines?, name: String?, tail: OutputTail = OutputTail(), among children: ChildProcesses
    ) throws(Failure) {
        (self.children, self.tail) = (children, tail)
        var environment = environment
        environment[ProgramStart.filesVariable] = "\(FileLimit.inherited)"
        var output: [Int32] = []
        defer { for descriptor in output { close(descriptor) } }
        do throws(Errno) {
            if let name {
                for target: Int32 in [1, 2] {
                    output.append(try NamedOutput.pipe(named: name, to: target, tail: tail))
                }
            }
            let (own, other) = try GuardSocket.makePair()
            defer { GuardSocket.end(other) }
            socket = own
            self.end = end
            GuardSocket.waitNoMore(own)
            GuardSocket.send(UInt64(max(patience.nanoseconds, 0)), to: own)
            GuardSocket.send(end.nanoseconds, to: own)
            do throws(Errno) {
                guardian = try ProcessStart.spawn(
                    ProcessStart.ownExecutable, [ProgramGuard.name] + command, environment, socket: other,
                    passing: lifelines?.anchor, output: output)
            } catch {
                GuardSocket.end(own)
                throw error
            }
            children.guards.insert(guardian)
        } catch {
            throw .failed("Cannot start a process: \(error).")
        }
    }

    deinit { GuardSocket.end(socket) }

    var hasStarted: Bool { program != nil }

    /// Allows the program to run until `new`.
    package func run(until new: Instant) {
        end = new
        GuardSocket.send(end.nanoseconds, to: socket)
    }

    func terminate() { GuardSocket.send(ProgramGuard.terminate, to: socket) }

    package func send(_ signal: Int32) {
        if let program { _ = kill(program, signal) }
    }

    /// Of the program and all processes that it has started.
    package func usage(in table: ProcessTable) -> ProcessTable.Usage { table.usage(below: guardian) }

    /// Looks whether the program has ended. Call it often: it also ends the program if the guard cannot.
    /// - Parameter exits: of all children since the last call.
    /// - Returns: its exit code; nil while it runs.
    package func poll(_ exits: [ChildProcesses.Exit]) -> Int32? {
        program = program ?? GuardSocket.receive(from: socket).map { pid_t(truncatingIfNeeded: $0) }
        if let exit = exits.first(where: { $0.process == guardian }) {
            (exitCode, isOrphaned) = (exit.code, exit.wasKilled)
        }
        if exitCode == nil, Clocks.monotonic() > end + .milliseconds(800) {
            ProcessTree.end(group: program, below: guardian)
            _ = kill(guardian, SIGKILL)
        }
        if isOrphaned, children.endOrphans(group: program) { return nil }
        return exitCode
    }
}
