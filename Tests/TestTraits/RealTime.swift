import Synchronization
package import Testing

/// Holds back a suite with real sockets or timers until the tests that compute have left a thread free, and
/// runs only a few such suites at once.
///
/// Swift has one thread a core. Among those tests, each `await` would take longer than the product's timeouts.
package struct RealTime: SuiteTrait, TestScoping {
    /// More than a test needs from its suite's start to its own.
    private static let turns = 50
    private static let freeSlots = Mutex(3)

    package func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        var quickTurns = 0
        while quickTurns < Self.turns {
            let wait = try await ContinuousClock().measure { try await Task.sleep(for: .milliseconds(10)) }
            quickTurns = wait < .milliseconds(500) ? quickTurns + 1 : 0
        }
        while !Self.takeSlot() { try await Task.sleep(for: .milliseconds(50)) }
        defer { Self.freeSlots.withLock { $0 += 1 } }
        try await function()
    }

    private static func takeSlot() -> Bool {
        freeSlots.withLock { free in
            guard free > 0 else { return false }
            free -= 1
            return true
        }
    }
}

extension SuiteTrait where Self == RealTime {
    package static var realTime: Self { Self() }
}
