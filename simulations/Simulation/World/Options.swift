package import GossipCore
package import Membership

/// The settings of a simulated world. Together with the code they fix every byte of a run (INV-14).
package struct Options: Sendable {
    package var seed: UInt64
    package var hosts: Int
    package var timing: Timing = .lan
    package var voting = Options.quickVoting
    package var settings = Settings()
    package var conditions = NetworkConditions()
    /// The number of seeds. The first hosts are the seeds of all others.
    package var seeds: Int
    /// How many hosts found the voters together. If nil, the first host founds them alone.
    package var expects: Int?
    /// The largest drift of monotonic clocks, fast or slow.
    package var driftPartsPerMillionMax: Int64 = 50
    /// The shortest and the longest duration of a commit.
    package var commitMilliseconds = 4...8
    /// Whether disks keep data without a promise. Without it, studies of thousands of hosts need half the memory.
    package var keepsDisks = true
    /// Whether to record when each host learns of each cluster.
    package var watchesClusters = false
    /// Whether to keep a list of all changes that hosts report, for tests.
    package var keepsChanges = false
    /// Whether to run the checkers that remember every pair of hosts.
    package var checks = true
    /// Whether hosts sign with Ed25519. Otherwise they use a keyed hash, which halves the time of a swarm. No other
    /// member can forge it within a run.
    package var signsForReal: Bool
    /// Hears of each violation at once, so that a test can fail there.
    package var report: @Sendable (Violation) -> Void = { _ in }
    /// A fault that a test adds, to prove that a checker notices it.
    var mutant: Mutant?

    /// Voters are chosen and replaced within seconds, so that short runs cover it.
    package static let quickVoting: VotingTiming = {
        var timing = VotingTiming.lan
        timing.candidateAge = .seconds(2)
        timing.replaceAfter = .seconds(8)
        timing.foundingPatience = .milliseconds(500)
        return timing
    }()

    /// A quota for a mesh with a few bots. The checker of quotas would never notice anything with that of a real
    /// node, which is meant for thousands.
    static let messageBytesPerSecond = 65_536

    package init(seed: UInt64, hosts: Int) {
        self.seed = seed
        self.hosts = hosts
        seeds = hosts > 1 ? 3 : 0
        // Each host checks the signature of every other one.
        signsForReal = hosts <= 100
    }
}
