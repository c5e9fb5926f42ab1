import GossipCore
import Testing

@testable import ShardRunner

@Suite("The state of a program's shards")
struct ProgramHealthTests {
    private func started(hasCheck: Bool = false, expectsNotifications: Bool = false) -> ProgramHealth {
        ProgramHealth(
            shards: [0, 1], watchdog: .seconds(10), hasCheck: hasCheck,
            expectsNotifications: expectsNotifications, at: .zero)
    }

    private func run(_ health: inout ProgramHealth, _ seconds: ClosedRange<Int>) {
        for second in seconds { health.advance(to: Instant.zero + .seconds(second)) }
    }

    @Test("A program without a valid report has no state, unless its previous run reported")
    func silent() {
        var health = started()
        for text in ["", "=", "STATUS=fine", "READY=0", "READY=1\nX_SHARD=7", "READY=1\nX_SHARD="] {
            health.onNotification(text)
        }
        run(&health, 1...200)
        #expect(health.state(of: 0) == nil)
        #expect(started(expectsNotifications: true).state(of: 0) == .starting)
    }

    @Test("The watchdog starts with the first WATCHDOG=1")
    func watchdog() {
        var health = started()
        health.onNotification("READY=1")
        run(&health, 1...100)
        #expect(health.state(of: 0) == .connected)
        health.onNotification("WATCHDOG=1")
        run(&health, 101...113)
        #expect(health.state(of: 0) == .hung(seconds: 13))
        health.onNotification("WATCHDOG=1")
        #expect(health.state(of: 0) == .connected)
    }

    @Test("A pause of exec does not count against the program")
    func pause() {
        var health = started(hasCheck: true)
        health.onNotification("WATCHDOG=1")
        health.onCheck(.passed)
        run(&health, 40...41)
        health.onCheck(.timedOut)
        #expect(health.state(of: 0) == .connected)
    }

    @Test("Checks that fail during the start count only with a close code")
    func slowStart() {
        var health = started(hasCheck: true)
        health.onCheck(.failed(closeCode: nil))
        run(&health, 1...100)
        health.onCheck(.timedOut)
        #expect(health.state(of: 0) == .starting)
        health.onCheck(.failed(closeCode: 4_004))
        #expect(health.state(of: 0) == .disconnected(closeCode: 4_004))
    }

    @Test("A close code stays until the shard is connected")
    func closeCode() {
        var health = started()
        health.onNotification("X_DISCONNECTED=4014\nX_DISCONNECTED=0")
        #expect(health.state(of: 0) == .disconnected(closeCode: 4_014))
        health.onNotification("READY=1\nX_DISCONNECTED=99999")
        #expect(health.state(of: 0) == .disconnected(closeCode: nil))
    }
}
