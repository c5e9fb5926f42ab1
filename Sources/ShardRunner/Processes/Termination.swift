import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Gives each process of a program one SIGTERM, the bot first (docs/reference/exec.md, Starting and stopping). A launcher would pass its
/// own signal on, and the bot's shutdown code may need its children.
struct Termination {
    private enum Stage: Equatable {
        case running
        case bot(pid_t)
        case group
        /// Also the processes that have left the group.
        case all
    }

    /// The process with the adapter.
    var bot: pid_t?
    private let group: pid_t
    private var stage = Stage.running

    init(group: pid_t) { self.group = group }

    var hasBegun: Bool { stage != .running }
    var awaitsBot: Bool { if case .bot = stage { true } else { false } }

    mutating func begin() {
        guard stage == .running else { return }
        // Only its launcher can reach a bot in a container, or one of another user.
        if let bot, bot == group || ProcessTree.descendants(of: getpid()).contains(bot),
            kill(bot, SIGTERM) == 0
        {
            stage = .bot(bot)
        } else {
            signalGroup()
        }
    }

    mutating func advance(hasProgramEnded: Bool) {
        if case .bot(let bot) = stage, !ProcessTable.isRunning(bot) { signalGroup() }
        guard stage == .group, hasProgramEnded else { return }
        for other in ProcessTree.descendants(of: getpid()) where getpgid(other) != group {
            kill(other, SIGTERM)
        }
        stage = .all
    }

    private mutating func signalGroup() {
        kill(-group, SIGTERM)
        stage = .group
    }
}
