import AgentClient
import ArgumentParser
import Console
import GossipRuntime
import ViewerHTTP

/// What `forget` and `forget-cluster` share.
struct ForgetOptions: ParsableArguments {
    @Option(
        help: .init(
            "Only if it has been down for this long, such as 12h or 7d. Without names: all of which that is true.",
            valueName: "duration"))
    var downFor: String?

    func validate() throws {
        guard let downFor, TypedTime.seconds(downFor) == nil else { return }
        throw ValidationError(
            "--down-for takes a duration such as \(TypedTime.durationExamples), not '\(downFor)'.")
    }

    func isOldEnough(since: String?, _ moment: Console.Moment) -> Bool {
        guard let seconds = downFor.flatMap(TypedTime.seconds) else { return true }
        return moment.seconds(since: since).map { $0 >= seconds } ?? false
    }

    /// Tries all names, also after a failure.
    /// - Parameter forget: returns why it did not forget that one.
    func forgetEach(
        _ names: [String], _ action: ActionOptions? = nil, _ forget: (String) async throws -> String?
    ) async throws {
        let isDryRun = action?.dryRun == true
        var (steps, refusals): ([String], [String]) = ([], [])
        func say(_ sentence: String) {
            steps.append(sentence)
            if action?.json != true { print(TerminalText.printable(sentence) + ".") }
        }
        if names.isEmpty { say("Nothing has been down for \(downFor ?? "so long")") }
        for name in names {
            if let refusal = try await forget(name) {
                refusals.append(TerminalText.printable(refusal))
            } else {
                say("\(name) \(isDryRun ? "would be" : "is") forgotten")
            }
        }
        StandardOutput.flush()
        if let action, action.json {
            let state = refusals.isEmpty ? (isDryRun ? "possible" : "done") : isDryRun ? "refused" : "failed"
            let message =
                refusals.isEmpty
                ? steps.joined(separator: ". ") : String(refusals.joined(separator: " ").dropLast())
            return try action.report(
                ActionAnswer(kind: "forget", state: state, message: message, steps: steps))
        }
        if !refusals.isEmpty { throw Failure.failed(refusals.joined(separator: "\n")) }
    }
}
