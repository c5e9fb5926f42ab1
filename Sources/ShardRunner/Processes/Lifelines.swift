import CRollcallProcess
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The lifelines of `exec` (docs/reference/leases.md). They must stay open until the guard and the program have ended too, and a
/// sidecar that restarts needs a new one, which those cannot inherit any more. So each lifeline also lies unread in the
/// queue of `anchor`, which they do inherit. The kernel keeps it open for as long as any process has that socket.
package final class Lifelines: Sendable {
    private struct Line {
        let socket: Int32
        var tickets: Set<Substring> = []

        /// A sidecar never writes, so it has closed a socket that can be read.
        var isClosed: Bool { GuardSocket.wait(for: socket, milliseconds: 0) }
    }

    private struct State {
        /// By the part that their tickets have in common.
        var lines: [Substring: Line] = [:]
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
            for line in state.lines.values { close(line.socket) }
            state.lines = [:]
            requeue(&state)
        }
    }

    deinit { for socket in [sender, anchor] { close(socket) } }

    /// Accepts a sidecar's offer, unless that is done or the sidecar is on another host.
    package func tie(_ offer: String?) {
        guard let offer, let space = offer.firstIndex(of: " ") else { return }
        let ticket = offer[..<space]
        // A node of 0.5.0 takes only one ticket on a socket (`LifelineServer.secret`).
        let key = ticket.hasPrefix("+") ? ticket.prefix { $0 != "." } : ticket
        state.withLock { state in
            if state.lines[key]?.isClosed != false {
                open(key, to: String(offer[space...].dropFirst()), &state)
            }
            guard let line = state.lines[key], !line.tickets.contains(ticket) else { return }
            let bytes = Array((ticket + "\n").utf8)
            if write(line.socket, bytes, bytes.count) > 0 { state.lines[key]?.tickets.insert(ticket) }
        }
    }

    /// After a failure, the next beat brings the offer again.
    private func open(_ key: Substring, to address: String, _ state: inout State) {
        for (key, line) in state.lines where line.isClosed {
            close(line.socket)
            state.lines[key] = nil
        }
        guard !FileLimit.isWithin(FileLimit.filesForBeats),
            let socket = try? UnixSocket.connected(to: address)
        else { return }
        state.lines[key] = Line(socket: socket)
        guard !requeue(&state) else { return }
        // Without a ticket, the end of the socket means nothing.
        close(socket)
        state.lines[key] = nil
    }

    /// Replaces the queue by the open lifelines, so that closed ones do not pile up there.
    @discardableResult
    private func requeue(_ state: inout State) -> Bool {
        for line in state.lines.values {
            guard cprocess_send_descriptor(sender, line.socket) else { return false }
            state.queued += 1
        }
        var byte: UInt8 = 0
        while state.queued > state.lines.count {
            _ = recv(anchor, &byte, 1, Int32(MSG_DONTWAIT))
            state.queued -= 1
        }
        return true
    }
}
