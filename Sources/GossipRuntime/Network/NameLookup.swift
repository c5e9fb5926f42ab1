import Dispatch
import GossipCore
import Synchronization

/// Keeps the addresses of one host. Each name has its own thread, so a lookup that hangs delays neither other names nor
/// the end of the process. A failed lookup leaves the last addresses in place.
final class NameLookup: Sendable {
    private struct State {
        var addresses: [Address] = []
        var isRunning = false
        var hasFinished = false
    }

    let endpoint: Endpoint
    private let state: Mutex<State>
    /// nil for an IP address.
    private let thread: DispatchQueue?

    init(_ endpoint: Endpoint) {
        self.endpoint = endpoint
        let literal = Resolver.literal(endpoint)
        state = Mutex(literal.map { State(addresses: [$0], hasFinished: true) } ?? State())
        thread = literal == nil ? DispatchQueue(label: "lookup") : nil
    }

    var addresses: [Address] { state.withLock { $0.addresses } }

    /// Whether a lookup has ever ended, with or without an answer.
    var hasFinished: Bool { state.withLock { $0.hasFinished } }

    /// Starts a lookup, unless one is still running.
    /// - Parameter done: gets its error, and whether it changed `addresses` or `hasFinished`.
    func refresh(_ done: @escaping @Sendable (Failure?, _ isNews: Bool) -> Void) {
        guard let thread, !state.withLock({ exchange(&$0.isRunning, with: true) }) else { return }
        thread.async {
            let former = self.state.withLock { $0 }
            var found = former.addresses
            var failure: Failure?
            do throws(Failure) { found = try Resolver.addresses(of: self.endpoint) } catch { failure = error }
            self.state.withLock { $0 = State(addresses: found, hasFinished: true) }
            done(failure, !former.hasFinished || Set(found) != Set(former.addresses))
        }
    }
}
