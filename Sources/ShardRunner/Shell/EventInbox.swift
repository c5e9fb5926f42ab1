import CRollcallProcess
import GossipCore
import GossipRuntime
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

    /// With `poll`, each line of one program would cost a look at the sockets of all.
    private let poller = epoll_create1(O_CLOEXEC)

    init() throws(Errno) {
        guard poller >= 0 else { throw .last }
        bell = try GuardSocket.makePair()
        for end in [bell.own, bell.other] { GuardSocket.waitNoMore(end) }
        watch([bell.own], insteadOf: [], for: 0)
    }

    /// A descriptor that is closed is no longer watched either.
    func watch(_ descriptors: [Int32], insteadOf former: [Int32], for id: Host.ProcessID) {
        for descriptor in former where !descriptors.contains(descriptor) {
            epoll_ctl(poller, EPOLL_CTL_DEL, descriptor, nil)
        }
        for descriptor in descriptors where !former.contains(descriptor) {
            var event = epoll_event(
                events: EPOLLIN.rawValue, data: epoll_data_t(u64: UInt64(id) << 32 | UInt64(descriptor)))
            epoll_ctl(poller, EPOLL_CTL_ADD, descriptor, &event)
        }
    }

    func post(_ event: Host.Event) {
        events.withLock { events in
            if events.isEmpty { GuardSocket.send(0, to: bell.other) }
            events.append(event)
        }
    }

    /// - Returns: the events that have come, and the descriptors with input.
    func wait(atMost span: Instant.Span) -> (events: [Host.Event], ready: [Host.ProcessID: [Int32]]) {
        var ready: [Host.ProcessID: [Int32]] = [:]
        withUnsafeTemporaryAllocation(of: epoll_event.self, capacity: 64) { found in
            let milliseconds = Int32(clamping: max((span.nanoseconds + 999_999) / 1_000_000, 0))
            for event in found.prefix(Int(max(epoll_wait(poller, found.baseAddress, 64, milliseconds), 0))) {
                let descriptor = Int32(truncatingIfNeeded: event.data.u64)
                if descriptor != bell.own { ready[Int(event.data.u64 >> 32), default: []].append(descriptor) }
            }
        }
        let posted = events.withLock { events in
            if !events.isEmpty { _ = GuardSocket.receive(from: bell.own) }
            return exchange(&events, with: [])
        }
        return (posted, ready)
    }
}
