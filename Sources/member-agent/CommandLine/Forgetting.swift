import ArgumentParser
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

    func isOldEnough(since: String?, _ moment: Moment) -> Bool {
        guard let seconds = downFor.flatMap(TypedTime.seconds) else { return true }
        return moment.seconds(since: since).map { $0 >= seconds } ?? false
    }

    /// Tries all names, also after a failure.
    /// - Parameter forget: returns why it did not forget that one.
    func forgetEach(_ names: [String], _ forget: (String) async throws -> String?) async throws {
        if names.isEmpty { print("Nothing has been down for \(downFor ?? "so long").") }
        var refusals: [String] = []
        for name in names {
            if let refusal = try await forget(name) {
                refusals.append(TerminalText.printable(refusal))
            } else {
                print(TerminalText.printable("\(name) is forgotten."))
            }
        }
        StandardOutput.flush()
        if !refusals.isEmpty { throw Failure.failed(refusals.joined(separator: "\n")) }
    }
}
