import ArgumentParser
import Simulation

/// The command `simulate`, which runs a mesh in virtual time.
@main
struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Runs the real protocol in virtual time, under faults drawn from seeds.",
        discussion: "Prints each violation with the command that replays it, and then exits with 1.")

    @Flag(help: "With --seeds or --seed: run only the voters.")
    var voting = false

    @Flag(help: "With --seeds or --seed: run shards and their bots.")
    var shards = false

    @Option(help: "With --voting or --shards: run this story instead of random faults.")
    var story: String?

    @Option(help: "Run this many seeds, each with random faults.")
    var seeds: Int?

    @Option(help: "The first of these seeds.")
    var from: UInt64 = 1

    @Option(help: "Run one seed, with random faults or with --scenario.")
    var seed: UInt64?

    @Option(help: "Write the trace of the run to this file.")
    var trace: String?

    @Option(help: "Run a named scenario; 'all' runs all of them, 'list' lists them.")
    var scenario: String?

    @Option(help: "The number of hosts of the scenario. With --scale: a further size to measure.")
    var nodes: Int?

    @Flag(
        help:
            "Measure speed and traffic at several sizes. With --shards: while bots hold shards."
    )
    var scale = false

    @Flag(help: "Run four years of a mesh, and print how its state grows.")
    var life = false

    @Option(help: "With --scale: run only this study.")
    var study: Measurements.Study?

    @Option(help: "Write the tables and plots of --scale into this folder.")
    var output: String?

    func validate() throws {
        let modes = [seeds != nil, seed != nil && scenario == nil, scenario != nil, scale, life].filter(
            \.self)
        guard modes.count == 1 else {
            throw ValidationError("Give one of --seeds, --seed, --scenario, --scale and --life.")
        }
        let isStudy = shards && scale
        if voting || shards, voting == shards || !isStudy && seeds == nil && (seed == nil || scenario != nil)
        {
            throw ValidationError(
                "--voting and --shards need --seeds or --seed. --shards also works with --scale.")
        }
        let stories = voting ? VotingSwarm.stories : shards ? ShardSwarm.stories : []
        if let story, !stories.contains(story) {
            throw ValidationError(
                "--story needs --voting or --shards. The stories are \(stories.joined(separator: ", ")).")
        }
        if study != nil, !scale || shards || output != nil {
            throw ValidationError("--study needs --scale, and works neither with --shards nor with --output.")
        }
        if let seeds, seeds < 1 { throw ValidationError("--seeds must be at least 1.") }
        if let nodes, nodes < 5 { throw ValidationError("--nodes must be at least 5.") }
        if let scenario, !["all", "list"].contains(scenario), Scenario.named(scenario) == nil {
            let names = Scenario.all.map(\.name).joined(separator: ", ")
            throw ValidationError("--scenario must be all, list, or one of \(names).")
        }
    }

    func run() throws {
        let failed: Int
        if let seeds {
            failed = voting ? votingSwarm(seeds) : shards ? shardSwarm(seeds) : runSeeds(seeds)
        } else if let scenario {
            failed = try runScenarios(scenario)
        } else if let seed {
            failed = try runSeed(seed)
        } else if life {
            failed = lifeStudy()
        } else {
            if shards { shardStudy() } else { try measure() }
            failed = 0
        }
        if failed > 0 { throw ExitCode(1) }
    }

    private func runSeed(_ seed: UInt64) throws -> Int {
        if voting { return try votingSeed(seed) }
        if shards { return try shardSeed(seed) }
        return try show(Swarm.run(seed: seed), replay: "--seed \(seed)")
    }
}
