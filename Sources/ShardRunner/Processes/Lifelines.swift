import CRollcallProcess
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The lifelines of `exec` (docs/failover.md). They must stay open until the guard and the program have ended too, and a
/// sidecar that restarts needs a new one, which those cannot inherit any more. So each lifeline also lies unread in the
/// queue of `anchor`, which they do inherit. The kernel keeps it open for as long as any process has that socket.
package final class Lifelines: Sendable {
    private struct State {
        /// By the value of the header `Rollcall-Lifeline`.
        var sockets: [String: Int32] = [:]
        /// How many descriptors wait in the queue of `anchor`.
        var queued = 0
    }

    let anchor: Int32
    private let sender: Int32
    private let state = Mutex(State())

    package init?() {
        guard let pair = try? GuardSocket.makePair() else { return nil }
        // Shell scripts use the numbers below 10.
        (sender, anchor) = (pair.own, fcntl(pair.other, F_DUPFD_CLOEXEC, 10))
        close(pair.other)
        guard anchor >= 0 else { return nil }
    }

    /// Frees the shards. Call it when the program has ended.
    package func cut() {
        state.withLock { state in
            for socket in state.sockets.values { close(socket) }
            state.sockets = [:]
            requeue(&state)
        }
    }

    deinit { for socket in [sender, anchor] { close(socket) } }

    /// Accepts a sidecar's offer, unless that is done or the sidecar is on another host.
    package func tie(_ offer: String?) {
        guard let offer else { return }
        state.withLock { state in
            // A sidecar never writes, so it has closed a socket that can be read.
            if let known = state.sockets[offer], !GuardSocket.wait(for: known, milliseconds: 0) { return }
            for (offer, socket) in state.sockets where GuardSocket.wait(for: socket, milliseconds: 0) {
                close(socket)
                state.sockets[offer] = nil
            }
            guard state.sockets[offer] == nil, let space = offer.firstIndex(of: " "),
                let socket = try? UnixSocket.connected(to: String(offer[space...].dropFirst()))
            else { return }
            state.sockets[offer] = socket
            // Without its ticket, the end of the socket means nothing.
            guard requeue(&state) else { return }
            let ticket = Array((offer[..<space] + "\n").utf8)
            _ = write(socket, ticket, ticket.count)
        }
    }

    /// Replaces the queue by the open lifelines, so that closed ones do not pile up there.
    @discardableResult
    private func requeue(_ state: inout State) -> Bool {
        for socket in state.sockets.values {
            guard cprocess_send_descriptor(sender, socket) else { return false }
            state.queued += 1
        }
        var byte: UInt8 = 0
        while state.queued > state.sockets.count {
            _ = recv(anchor, &byte, 1, Int32(MSG_DONTWAIT))
            state.queued -= 1
        }
        return true
    }
}
