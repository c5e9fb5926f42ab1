#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The shell script that repeats a `start`. It holds the token, because every user can read a unit.
struct ServiceScript {
    var command: [String]
    var directory: String
    var environment: [String: String]

    /// These describe a login or the service that it runs in, and would be wrong after it.
    private static let ofSession: Set = [
        "_", "PWD", "OLDPWD", "SHLVL", "SHELLOPTS", "BASHOPTS", "UID", "EUID", "PPID", "PS1", "TERM",
        "COLORTERM", "COLUMNS", "LINES",
        "LS_COLORS", "DISPLAY", "STY", "TMUX", "TMUX_PANE", "SSH_AUTH_SOCK", "SSH_AGENT_PID", "SSH_CLIENT",
        "SSH_CONNECTION",
        "SSH_TTY", "XDG_RUNTIME_DIR", "DBUS_SESSION_BUS_ADDRESS", "NOTIFY_SOCKET", "WATCHDOG_PID",
        "WATCHDOG_USEC",
        "INVOCATION_ID", "JOURNAL_STREAM", "MANAGERPID", "SYSTEMD_EXEC_PID", "STATE_DIRECTORY",
        "RUNTIME_DIRECTORY",
    ]

    var text: String {
        var variables = environment.filter { Self.isSaved($0.key) }
        variables["PATH"] = variables["PATH"]?.split(separator: ":", omittingEmptySubsequences: false)
            .map { Self.lastingPath(String($0)) }.joined(separator: ":")
        let exports = variables.sorted { $0.key < $1.key }.map { "export \($0)=\(Self.quoted([$1]))\n" }
        return """
            # Written by `member-agent service install`. It may contain secrets.
            \(exports.joined())cd \(Self.quoted([directory])) || exit
            exec \(Self.quoted(command))

            """
    }

    /// The words as a shell reads them back.
    static func quoted(_ words: [String]) -> String {
        words.map { "'" + $0.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'" }
            .joined(separator: " ")
    }

    private static func isSaved(_ name: String) -> Bool {
        if ofSession.contains(name) || name.hasPrefix("XDG_SESSION_") || name.hasPrefix("SUDO_") {
            return false
        }
        return name.first?.isNumber == false
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    }

    /// Version managers such as fnm put a link into PATH that a reboot removes.
    private static func lastingPath(_ path: String) -> String {
        guard path.hasPrefix("/run/user/"), let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }
}
