import GossipCore

/// Measures how often healthy members are suspected or called dead while datagrams are lost.
package struct LossStudy: Sendable {
    package var hosts: Int
    package var loss: Double
    package var nodeHours = 0.0
    package var falseSuspicions: UInt64 = 0
    package var falseDeaths: UInt64 = 0
    /// The number of members that any host called dead. Many hosts may see the same false death.
    package var membersCalledDead = 0

    package init(hosts: Int, loss: Double) {
        self.hosts = hosts
        self.loss = loss
    }

    package mutating func perform(seed: UInt64, seconds: Int) {
        var options = Options(seed: seed, hosts: hosts)
        options.keepsDisks = false
        var world = World(options: options)
        world.schedule(Scenario.starts(0..<hosts))
        world.run(until: .seconds(10))
        var lossy = options.conditions
        lossy.loss = loss
        world.schedule([Step(.seconds(10), .conditions(lossy))])
        let before = world.facts
        for subject in 0..<hosts { world.tally.watch(subject) }
        // Counts minute by minute, so that each time a member is called dead counts once.
        for minute in 1...max(1, seconds / 60) {
            world.run(until: .seconds(10 + 60 * minute))
            for subject in 0..<hosts where world.tally.subjects[subject].firstDead != nil {
                membersCalledDead += 1
                world.tally.watch(subject)
            }
        }
        falseSuspicions += world.facts.falseSuspicions - before.falseSuspicions
        falseDeaths += world.facts.falseDeaths - before.falseDeaths
        nodeHours += Double(hosts * seconds) / 3_600
    }

    package static let heading = """
        | loss | hosts | node-hours | suspicions seen a node-hour | deaths seen a node-hour | members called dead |
        | --- | --- | --- | --- | --- | --- |
        """

    var deathsANodeHour: Double { Double(membersCalledDead) / nodeHours }
    var suspicionsANodeHour: Double { Double(falseSuspicions) / nodeHours / Double(hosts) }

    package var row: String {
        "| \(Int((loss * 100).rounded())) % | \(hosts) | \(Int(nodeHours)) | "
            + Figures.text(suspicionsANodeHour) + " | "
            + Figures.text(Double(falseDeaths) / nodeHours / Double(hosts)) + " | \(membersCalledDead) |"
    }
}
