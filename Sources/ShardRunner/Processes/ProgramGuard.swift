import CRollcallProcess
import GossipCore
import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Ends a program before its time on a shard is over, also if `exec` hangs or is killed. It is a process of its own
/// between `exec` and the program.
///
/// `exec` tells it again and again until when the program may run. All processes of a host share the clock
/// (`Clocks.monotonic`).
package struct ProgramGuard {
    /// The first argument of the process, which `ps -f` shows. `pkill member-agent` does not end it.
    package static let name = "rollcall-guard"
    /// Instead of a time: send SIGTERM now.
    static let terminate: UInt64 = 0
    /// Instead of a time: the other bits are `Termination.bot`.
    static let botFlag: UInt64 = 1 << 63

    /// Also the number of its process group.
    private let program: pid_t
    /// How long the program has to end after SIGTERM.
    private let patience: Instant.Span
    private var end: Instant
    /// Whether its time has run short, so that `end` is final.
    private var isOverdue = false
    private var termination: Termination
    private var exitCode: Int32?
    private var firstKillAt: Instant?
    /// nil once `exec` has ended.
    private var socket: Int32? = GuardSocket.number

    /// Runs a program until it ends, or until its time is over.
    /// - Parameter command: the program and its arguments.
    /// - Returns: the exit code.
    package static func run(_ command: [String], _ environment: [String: String]) throws(StartError) -> Int32
    {
        for number in [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE] { signal(number, SIG_IGN) }
        // It interrupts the wait for messages when the program ends.
        signal(SIGCHLD) { _ in }
        GuardSocket.keepToItself(GuardSocket.number)
        // Then every process that the program starts stays a descendant of this one, and can be found.
        cprocess_adopt_orphans()
        guard !command.isEmpty, let patience = GuardSocket.receive(from: GuardSocket.number),
            let end = GuardSocket.receive(from: GuardSocket.number)
        else { return 1 }
        do throws(Errno) {
            #if os(Linux)
                let program = try ProcessStart.spawn(
                    ProcessStart.ownExecutable, [ProgramStart.name, "\(getpid())"] + command,
                    environment)
            #else
                let program = try ProcessStart.spawn(command[0], command, environment)
            #endif
            GuardSocket.send(UInt64(program), to: GuardSocket.number)
            var own = ProgramGuard(
                program: program, patience: Instant.Span(nanoseconds: Int64(clamping: patience)),
                end: Instant(nanoseconds: end))
            return own.run()
        } catch {
            throw StartError(text: "Cannot start a process: \(error).", exitCode: 126)
        }
    }

    private init(program: pid_t, patience: Instant.Span, end: Instant) {
        (self.program, termination) = (program, Termination(group: program))
        self.patience = patience
        self.end = end
    }

    private mutating func run() -> Int32 {
        while true {
            var (status, process) = (Int32(0), pid_t())
            repeat {
                process = waitpid(-1, &status, WNOHANG)
                if process == program { exitCode = ProgramExit.code(status) }
            } while process > 0
            let now = Clocks.monotonic()
            if let exitCode {
                // Processes that the program has started and left behind end with it.
                let hasLeftovers = process == 0 || kill(-program, 0) == 0
                guard hasLeftovers else { return exitCode }
                // At a planned stop, a wrapper such as `npm` may end long before the bot.
                if !termination.hasBegun { end = min(end, now + patience) }
            }
            if now >= end {
                ProcessTree.end(group: program, below: getpid())
                // Some processes cannot be killed. The wait for them counts from the kill, because the guard may wake late.
                if let exitCode, let firstKillAt, now - firstKillAt >= .milliseconds(300) { return exitCode }
                firstKillAt = firstKillAt ?? now
            } else if end - now <= patience {
                isOverdue = true
                termination.begin()
            }
            termination.advance(hasProgramEnded: exitCode != nil)
            listen(at: now)
        }
    }

    private mutating func listen(at now: Instant) {
        let next = end - now - (isOverdue ? .zero : patience)
        let milliseconds = min(max(next.nanoseconds / 1_000_000 + 1, 10), termination.awaitsBot ? 20 : 500)
        guard GuardSocket.wait(for: socket ?? -1, milliseconds: Int32(milliseconds)), let socket else {
            return
        }
        if let message = GuardSocket.receive(from: socket) {
            guard message != Self.terminate else { return termination.begin() }
            guard message < Self.botFlag else { return termination.bot = pid_t(truncatingIfNeeded: message) }
            let new = Instant(nanoseconds: message)
            end = isOverdue ? min(end, new) : new
        } else {
            // The same bot may be started anew, and get its shard at once.
            self.socket = nil
            end = min(end, now)
        }
    }
}

/// How processes end.
enum ProgramExit {
    /// The exit code of a process, as a shell shows it: 128 and the signal if one ended it.
    static func code(_ status: Int32) -> Int32 {
        let signal = status & 0x7F
        return signal == 0 ? status >> 8 & 0xFF : 128 + signal
    }
}
