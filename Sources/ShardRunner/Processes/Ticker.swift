import Dispatch
import GossipCore
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Makes the ticks of `exec`: one each `Runner.tickPeriod`, and one at once when a program speaks or ends.
package final class Ticker: Sendable {
    private let descriptors = Mutex<[Int32]>([])

    /// Gives `exec` time to read what has caused a tick.
    private static let gapMilliseconds: Int32 = 2

    package init() {}

    /// - Parameter tick: is called on a thread of its own, until it returns false.
    package func start(_ tick: @escaping @Sendable () -> Bool) {
        let period = Int32(Runner.tickPeriod.nanoseconds / 1_000_000)
        DispatchQueue(label: "ticks").async { [self] in
            while tick() {
                _ = poll(nil, 0, Self.gapMilliseconds)
                var events = descriptors.withLock { $0 }.map {
                    pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
                }
                _ = poll(&events, nfds_t(events.count), period - Self.gapMilliseconds)
            }
        }
    }

    /// Replaces the descriptors whose input causes a tick.
    package func watch(_ new: [Int32]) { descriptors.withLock { $0 = new } }
}
