import FoundationEssentials
package import Testing

extension Trait where Self == ConditionTrait {
    /// For a test that takes over 2 s without optimization. `scripts/test-report` knows the reason's first words.
    package static var slow: Self {
        .enabled(
            if: isOptimized || ProcessInfo.processInfo.environment["SLOW_TESTS"] == "1",
            "needs the optimized build, or SLOW_TESTS=1")
    }
}

#if DEBUG
    private let isOptimized = false
#else
    private let isOptimized = true
#endif
