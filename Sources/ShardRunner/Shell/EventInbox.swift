import GossipCore
import Synchronization
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Takes events from any thread, and lets the loop of `exec` sleep until there is one, or a program speaks.
final class EventInbox: Sendable {
    private let events = Mutex<[Host.Event]>([])
    private let bell: (own: Int32, other: Int32)

    init() throws(Errno) {
        bell = try GuardSocket.makePair()
        for end in [bell.own, bell.other] { GuardSocket.waitNoMore(end) }
    }

    func post(_ event: Host.Event) {
        events.withLock { events in
            if events.isEmpty { GuardSocket.send(0, to: bell.other) }
            events.append(event)
        }
    }

    /// - Returns: the events that have come, and the descriptors with input.
    func wait(for descriptors: [Int32], atMost span: Instant.Span) -> (
        events: [Host.Event], ready: Set<Int32>
    ) {
        var watched = (descriptors + [bell.own]).map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        _ = poll(
            &watched, nfds_t(watched.count), Int32(clamping: max((span.nanoseconds + 999_999) / 1_000_000, 0))
        )
        let posted = events.withLock { events in
            if !events.isEmpty { _ = GuardSocket.receive(from: bell.own) }
            return exchange(&events, with: [])
        }
        return (posted, Set(watched.lazy.filter { $0.revents != 0 }.map(\.fd)))
    }
}
