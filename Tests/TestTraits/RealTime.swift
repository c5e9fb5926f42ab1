package import Testing

/// Holds back a suite with real sockets or timers until the tests that compute have left a thread free.
///
/// Swift has one thread a core. Among those tests, each `await` would take longer than the product's timeouts.
package struct RealTime: SuiteTrait, TestScoping {
    /// More than a test needs from its suite's start to its own.
    private static let turns = 50

    package func provideScope(
        for test: Test, testCase: Test.Case?, performing function: @Sendable () async throws -> Void
    ) async throws {
        var quickTurns = 0
        while quickTurns < Self.turns {
            let wait = try await ContinuousClock().measure { try await Task.sleep(for: .milliseconds(10)) }
            quickTurns = wait < .milliseconds(500) ? quickTurns + 1 : 0
        }
        try await function()
    }
}

extension SuiteTrait where Self == RealTime {
    package static var realTime: Self { Self() }
}
