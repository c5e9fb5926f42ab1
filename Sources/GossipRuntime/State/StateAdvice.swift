import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// What a failed start tells the operator to do about the state directory (docs/operating/disks.md). A node with an empty directory
/// knows no numbers, so no advice leads to one without saying when that is safe.
enum StateAdvice {
    /// For state that cannot be repaired.
    static let replacement = """
        If a majority of the voters runs on other hosts, rename the state directory, and start this node with --join: it \
        joins as a new one, and nothing is lost. Otherwise replace the whole directory with its newest backup, or run \
        `member-agent recover-voters` on another node. With an empty directory, a single host gives every number again.
        """

    /// For a directory that cannot be created or written.
    static func repair(_ path: String, after error: Errno, setting: String) -> String {
        let owner = FileAccess.owners(path) == nil || error != .permissionDenied ? "" : " " + takeOver(path)
        return
            "Check its volume and its permissions.\(owner) Change \(setting) only if this node has never run."
    }

    /// For a directory in which other users can have put files.
    static func makePrivate(_ path: String, setting: String) -> String {
        let user = geteuid()
        let mayHaveState =
            access(path, X_OK) != 0
            || ["node.key", "state.sqlite"].contains { FileAccess.exists("\(path)/\($0)") }
        guard mayHaveState, let owners = FileAccess.owners(path) else {
            return """
                It has no state. Set \(setting) to one of your own, such as \(path)/rollcall, or run the program as its \
                owner (sudo -u).
                """
        }
        if FileAccess.mode(path).map({ $0 & 0o002 != 0 }) == true {
            return
                "Keep it. If nobody else has put files there, run `chmod o-w \(quoted(path))` as its owner."
        }
        if owners.file != user, owners.file != 0 {
            return """
                Keep it. If the node runs as user \(owners.file), so must this program: put `sudo -u '#\(owners.file)'` before \
                it. If the node is to run as user \(user) instead: \(takeOver(path))
                """
        }
        if owners.link != owners.file, owners.link != user, owners.link != 0 {
            return "Keep it. If you trust the symbolic link, run `chown -h \(user) \(quoted(path))` as root."
        }
        return "Keep it. \(takeOver(path))"
    }

    /// The slash makes `chown` follow a link to the directory.
    private static func takeOver(_ path: String) -> String {
        "If the files are this node's, as after a restore, run `chown -R \(geteuid()) \(quoted(path + "/"))` as root."
    }

    /// Safe to paste into a shell.
    private static func quoted(_ path: String) -> String {
        let path = path.first == "-" ? "./" + path : path
        let isPlain = path.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./".contains($0)) }
        return isPlain
            ? path : "'" + path.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}
