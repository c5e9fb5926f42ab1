import ArgumentParser
import RollcallCommit
import Membership

/// `--version` prints the bare number, because scripts read it.
struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version, commit and feature level of this program.")

    func run() {
        let commit = buildCommit().isEmpty ? "unknown" : buildCommit()
        print("\(MemberAgent.version), commit \(commit), feature level \(FeatureLevel.current.number)")
    }
}
