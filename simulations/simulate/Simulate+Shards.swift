import Simulation

extension Simulate {
    /// Runs seeds of shards and their bots.
    /// - Returns: the number of failed seeds.
    func shardSwarm(_ count: Int) -> Int {
        var total = ShardFacts()
        var slowest = 0.0
        let result = forEachSeed(count) { seed in
            let outcome = ShardSwarm.run(seed: seed, story: story)
            total.add(outcome.facts)
            slowest = max(slowest, outcome.settledAfter ?? 0)
            if !outcome.passed { report(outcome) }
            return (outcome.passed, outcome.digest)
        }
        printEnd(
            result, of: count, summary: total.summary, missing: story == nil ? total.missing : [],
            note: story == nil ? "every bot ran again after \(slowest) s at most; " : "")
        return result.failed
    }

    /// Runs one seed of shards and their bots.
    func shardSeed(_ seed: UInt64) throws -> Int {
        let outcome = try traced { ShardSwarm.run(seed: seed, story: story, sink: $0) }
        report(outcome)
        return outcome.passed ? 0 : 1
    }

    private func report(_ outcome: ShardOutcome) {
        print(
            "seed \(outcome.seed): \(outcome.passed ? "passed" : "FAILED"), "
                + "trace \(String(outcome.digest, radix: 16))")
        print("  " + outcome.facts.summary)
        guard let violation = outcome.violation else { return }
        print("  \(violation)")
        let options = story.map { " --story \($0)" } ?? ""
        print(
            "  replay: scripts/simulate --shards --seed \(outcome.seed)\(options) --trace FILE")
    }
}
