import AgentSettings
import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The unit that runs `start`: a system unit for root, and a user unit for everybody else.
struct StartUnit {
    static let name = "rollcall-start"

    let note: ServiceNote
    let user = getpwuid(geteuid()).map { String(cString: $0.pointee.pw_name) } ?? "\(geteuid())"
    private let home: String
    private let isRoot = geteuid() == 0

    init(_ environment: [String: String]) throws(Failure) {
        guard let home = environment["HOME"], home.hasPrefix("/") else {
            throw .usage("Set HOME to your home directory.")
        }
        (self.home, note) = (home, ServiceNote(home: home))
    }

    static var hasSystemd: Bool { FileAccess.exists("/run/systemd/system") }

    private var directory: String { isRoot ? "/etc/systemd/system" : home + "/.config/systemd/user" }
    private var path: String { "\(directory)/\(Self.name).service" }
    var scriptPath: String { note.directory + "/start.sh" }
    var journalCommand: String { "journalctl \(isRoot ? "-u" : "--user-unit") \(Self.name)" }

    var isInstalled: Bool { [path, scriptPath, note.path].contains(where: FileAccess.exists) }
    /// False also during the pause before a restart.
    var isActive: Bool { systemctl("is-active", Self.name) }
    var script: [UInt8]? { try? FileAccess.read(scriptPath, bytesMax: 16 << 20) }

    private var text: String {
        let escapes: [Unicode.Scalar: String] = [
            "\\": #"\\"#, "\"": #"\""#, "\n": #"\n"#, "%": "%%", "$": "$$",
        ]
        return """
            # Written by `member-agent service install`. Put changes into a drop-in, with `systemctl edit`.
            [Unit]
            Description=Discord bot under Rollcall
            \(isRoot ? "Wants=network-online.target\nAfter=network-online.target\n" : "")StartLimitIntervalSec=0

            [Service]
            ExecStart=/bin/sh "\(scriptPath.unicodeScalars.map { escapes[$0] ?? String($0) }.joined())"
            SyslogIdentifier=\(Self.name)
            Restart=always
            RestartSec=5
            WatchdogSec=30
            # With a --stop-timeout above 30 s, `start` asks for more time itself.
            TimeoutStopSec=75
            # `start` stops its programs first, and then its node.
            KillMode=mixed
            # One program that runs out of memory must not stop the others.
            OOMPolicy=continue

            [Install]
            WantedBy=\(isRoot ? "multi-user" : "default").target

            """
    }

    /// Makes this user's systemd run from boot, and outlast logins.
    func enableLingering() async throws {
        guard !isRoot else { return }
        guard
            FileAccess.exists("/var/lib/systemd/linger/" + user)
                || system("loginctl --no-ask-password enable-linger \(geteuid())") == 0
        else {
            throw Failure.failed(
                """
                Nothing was installed, because the service would end when you log out. Have an administrator run \
                `sudo loginctl enable-linger \(user)`, and try again.
                """)
        }
        // After `su`, it starts only now.
        for _ in 0..<80 {
            if FileAccess.exists("/run/user/\(geteuid())/systemd/private") { return }
            try await Task.sleep(for: .milliseconds(250))
        }
        throw Failure.failed(
            "systemd does not run for \(user). `systemctl status user@\(geteuid())` says why. On Debian, it needs libpam-systemd."
        )
    }

    /// Starts the script now and at each boot. A former one is stopped first.
    func install(script: [UInt8], stateDirectory: String) throws(Failure) {
        do {
            for folder in [note.directory, directory] { try FileAccess.makeDirectory(folder) }
            try FileAccess.writeSecret(script, to: scriptPath)
            try FileAccess.writeSecret(Array(stateDirectory.utf8), to: note.path)
            try FileAccess.writeSecret(Array(text.utf8), to: path)
        } catch {
            throw .failed("Cannot write to \(note.directory) and \(directory): \(error).")
        }
        chmod(path, 0o644)
        // By its path, in case systemd has another XDG_CONFIG_HOME. `enable` also reloads the unit.
        guard systemctl("enable", path), systemctl("restart", Self.name) else {
            throw .failed("systemd did not start the service.")
        }
    }

    /// Returns once the bot has shut down.
    func remove() throws(Failure) {
        if Self.hasSystemd, FileAccess.exists(path) || isActive {
            guard systemctl("stop", Self.name) else { throw .failed("systemd did not stop the service.") }
            systemctl("disable", Self.name)
        }
        for file in [path, scriptPath, note.path] where unlink(file) != 0 && FileAccess.exists(file) {
            throw .failed("Cannot delete \(file).")
        }
        rmdir(note.directory)
        guard Self.hasSystemd else { return }
        if systemctl("is-failed", Self.name) { systemctl("reset-failed", Self.name) }
        systemctl("daemon-reload")
    }

    func printJournal(since seconds: Int) {
        _ = system("\(journalCommand) --quiet --no-pager --output cat --lines 30 --since @\(seconds) >&2")
    }

    @discardableResult
    private func systemctl(_ arguments: String...) -> Bool {
        // After `su`, the variable is missing or belongs to the former user.
        let command = isRoot ? "systemctl" : "XDG_RUNTIME_DIR=/run/user/\(geteuid()) systemctl --user"
        return system("\(command) --quiet \(ServiceScript.quoted(arguments))") == 0
    }
}
