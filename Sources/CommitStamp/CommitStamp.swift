import Foundation
import PackagePlugin

/// Records the commit before each build. The manifest cannot do that, because SwiftPM caches its result.
@main
struct CommitStamp: BuildToolPlugin {
    /// Writes the file only when it changes, so that nothing is rebuilt otherwise.
    private static let script = """
        commit=$(git --git-dir "$1/.git" rev-parse --short=7 HEAD 2>/dev/null)
        line="let stampedCommit: String = \\"$commit\\""
        mkdir -p "$2"
        [ "$(cat "$2/Commit.swift" 2>/dev/null)" = "$line" ] || echo "$line" >"$2/Commit.swift"
        """

    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let output = context.pluginWorkDirectoryURL.appending(path: "generated")
        return [
            .prebuildCommand(
                displayName: "Record the commit", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", context.package.directoryURL.path, output.path],
                outputFilesDirectory: output)
        ]
    }
}
