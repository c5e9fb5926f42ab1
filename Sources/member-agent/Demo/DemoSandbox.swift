import AgentSettings
import FoundationEssentials
import GossipRuntime
import NIOCore
import NIOPosix
import ShardRunner

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Keeps the demo apart from the user's own Rollcall, and leaves nothing behind, even after SIGKILL.
///
/// Children get a temporary home and none of the user's settings, and the kernel kills them when the demo ends. They all
/// inherit one end of a pipe. A janitor process waits for that to close, and then cleans up.
struct DemoSandbox {
    private struct Leftovers: Codable {
        var name: String
        var keyboard: Keyboard

        var directory: String { FileManager.default.temporaryDirectory.path + "/rollcall-demo-" + name }
    }

    private static let leftoversVariable = "DEMO_LEFTOVERS"
    private static let inherited = RunSettings.Host.environment.filter {
        ["LD_LIBRARY_PATH", "TMPDIR", "TERM", "NO_COLOR", "LANG", "LC_ALL", "TZ"].contains($0.key)
    }

    let directory: String
    let keyboard = Keyboard()
    private let lifeline: Int32
    private let janitor: DemoProcess

    init() throws {
        let leftovers = Leftovers(name: String(UInt64.random(in: 0 ... .max), radix: 36), keyboard: keyboard)
        var environment = Self.inherited
        environment[Self.leftoversVariable] = String(
            decoding: try JSONEncoder().encode(leftovers), as: UTF8.self)
        var ends: [Int32] = [-1, -1]
        guard pipe(&ends) == 0 else { throw Failure.failed("Too many files are open.") }
        defer { close(ends[0]) }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        (directory, lifeline) = (leftovers.directory, ends[1])
        guard mkdir(directory, 0o700) == 0 else {
            throw Failure.failed(
                "Cannot create the directory \(directory): \(String(cString: strerror(errno))).")
        }
        janitor = DemoProcess(
            try ProcessStart.spawn(
                ProcessStart.ownExecutable, DemoCommand.Role.janitor.command, environment, socket: ends[0]))
    }

    /// Starts `member-agent` with these arguments.
    func start(_ arguments: [String], isQuiet: Bool = false) async throws -> DemoProcess {
        let environment = Self.inherited.merging(["HOME": directory, "RUNTIME_DIRECTORY": directory]) { $1 }
        let command = [ProgramStart.name, "\(getpid())", ProcessStart.ownExecutable] + arguments
        let null = open("/dev/null", O_WRONLY | O_CLOEXEC)
        defer { close(null) }
        // The kernel kills a child when the thread that started it ends. Unlike a task's thread, this one lasts.
        let id = try await MultiThreadedEventLoopGroup.singleton.next().submit { [lifeline] in
            try ProcessStart.spawn(
                ProcessStart.ownExecutable, command, environment, passing: lifeline,
                output: isQuiet ? [null, null] : [1, 2])
        }.get()
        return DemoProcess(id)
    }

    /// Waits for the clean-up. Stop all children first.
    func remove() async {
        close(lifeline)
        try? await janitor.wait()
    }

    static func runJanitor(_ environment: [String: String]) throws {
        guard let text = environment[leftoversVariable] else {
            throw Failure.usage("No demo has started this.")
        }
        let leftovers = try JSONDecoder().decode(Leftovers.self, from: Data(text.utf8))
        for number in [SIGHUP, SIGINT, SIGTERM, SIGTTOU] { signal(number, SIG_IGN) }
        // `ProcessStart.spawn` passes its `socket` under this number.
        var lifeline = LineInput(3)
        while lifeline.lines(waitingMilliseconds: -1) != nil {}
        leftovers.keyboard.restore()
        try FileManager.default.removeItem(atPath: leftovers.directory)
    }
}
