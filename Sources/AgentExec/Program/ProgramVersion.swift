import Console
import GossipRuntime
import Membership
import SystemPackage

/// The version of a program: `ROLLCALL_VERSION`, or the git commit of its directory. The host need not have git.
enum ProgramVersion {
    private static let parentsMax = 16

    /// Empty if it is unknown.
    static func label(_ environment: [String: String], directory: String) -> String {
        let given = TypedText.value(environment["ROLLCALL_VERSION"] ?? "")
        guard !given.isEmpty else { return commit(of: directory) ?? "" }
        var label = TerminalText.printable(given).prefix(HostedCluster.versionBytesMax)
        while label.utf8.count > HostedCluster.versionBytesMax { label.removeLast() }
        return String(label)
    }

    /// See gitrepository-layout(5).
    private static func commit(of directory: String) -> String? {
        let parents = (0...parentsMax).lazy.map { directory + String(repeating: "/..", count: $0) }
        guard let top = parents.first(where: { FileAccess.exists($0 + "/.git") }).map({ FilePath($0) }) else {
            return nil
        }
        // In a linked worktree or a submodule, `.git` is a file.
        let own = top.pushing(
            FilePath(line(".git", in: top).map { String($0.trimmingPrefix("gitdir: ")) } ?? ".git"))
        let common = own.pushing(FilePath(line("commondir", in: own) ?? "."))
        guard var head = line("HEAD", in: own) else { return nil }
        if head.hasPrefix("ref: ") {
            let branch = String(head.dropFirst(5))
            head = line(branch, in: common) ?? line("packed-refs", in: common, ending: " " + branch) ?? ""
        }
        return head.prefix(while: { $0.isASCII && $0.isHexDigit }).count >= 40 ? String(head.prefix(7)) : nil
    }

    private static func line(_ name: String, in directory: FilePath, ending: String = "") -> String? {
        let path = directory.appending(name)
        guard (try? Stat(path))?.type == .regular,
            let bytes = try? FileAccess.read(path.string, bytesMax: 1 << 20)
        else { return nil }
        return bytes.split { $0 < 0x20 }.first { $0.suffix(ending.utf8.count).elementsEqual(ending.utf8) }
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
