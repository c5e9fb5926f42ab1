import AgentSettings
import ArgumentParser
import Membership
import RollcallCommit

/// `--version` prints the bare number, because scripts read it.
struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version, commit and feature level of this program.")

    func run() {
        let commit = buildCommit().isEmpty ? "unknown" : buildCommit()
        print("\(Release.version), commit \(commit), feature level \(FeatureLevel.current.number)")
    }
}
