#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The keys of the demo: single keys in a terminal, and otherwise the lines of standard input.
struct Keyboard: Codable {
    private static let lineEditing = tcflag_t(ICANON | ECHO)

    /// The terminal's settings at the start.
    private let localFlags: tcflag_t
    private let inputFlags: tcflag_t
    let isTerminal: Bool

    init() {
        var mode = termios()
        isTerminal = tcgetattr(0, &mode) == 0
        (localFlags, inputFlags) = (mode.c_lflag, mode.c_iflag)
    }

    /// Runs until the input ends or the task is cancelled.
    func listen(_ onKey: (String) -> Void) async throws {
        var input = LineInput(0)
        while true {
            // A background job that touches its terminal is stopped.
            if [-1, getpgrp()].contains(tcgetpgrp(0)) {
                // In each round, because the shell resets the terminal at Ctrl-Z.
                changeFlags(from: localFlags, to: localFlags & ~Self.lineEditing)
                guard let lines = input.lines(waitingMilliseconds: 0, needsNewline: !isTerminal) else {
                    return
                }
                for line in lines { onKey(line.filter { !$0.isWhitespace }.lowercased()) }
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    func restore() { changeFlags(from: localFlags & ~Self.lineEditing, to: localFlags) }

    /// Leaves the terminal alone if another program, such as the shell's prompt, has set it up since.
    private func changeFlags(from old: tcflag_t, to new: tcflag_t) {
        var mode = termios()
        guard tcgetattr(0, &mode) == 0, mode.c_lflag == old, mode.c_iflag == inputFlags else { return }
        mode.c_lflag = new
        tcsetattr(0, TCSANOW, &mode)
    }
}
