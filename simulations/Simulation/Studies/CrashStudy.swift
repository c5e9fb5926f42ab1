import GossipCore

/// Measures how soon all know that a host has crashed, also while datagrams are lost.
package struct CrashStudy: Sendable {
    /// The profile of the nodes, and the network for which it is meant.
    package enum Profile: String, Sendable {
        case local, lan, wan

        var timing: Timing {
            switch self {
            case .local: .local
            case .lan: .lan
            case .wan: .wan
            }
        }

        /// Between continents a datagram takes 40 ms, plus an exponential with a mean of 30 ms.
        var conditions: NetworkConditions {
            var conditions = NetworkConditions()
            if self == .wan {
                (conditions.delayMin, conditions.delayMean) = (.milliseconds(40), .milliseconds(30))
            }
            return conditions
        }
    }

    package var hosts: Int
    package var loss: Double
    package var profile: Profile
    /// Whether each wall clock is wrong by up to a minute.
    package var hasWrongClocks: Bool
    /// Seconds after a crash until the first host suspects it, the first calls it dead, and all do.
    package var suspected = Figures()
    package var dead = Figures()
    package var allDead = Figures()

    package init(hosts: Int, loss: Double = 0, profile: Profile = .lan, hasWrongClocks: Bool = false) {
        self.hosts = hosts
        self.loss = loss
        self.profile = profile
        self.hasWrongClocks = hasWrongClocks
    }

    /// Crashes one host after another. Each starts again before the next one crashes.
    package mutating func perform(seed: UInt64, crashes: Int) {
        var options = Options(seed: seed, hosts: hosts)
        options.timing = profile.timing
        options.conditions = profile.conditions
        options.keepsDisks = hosts <= 200
        options.checks = false
        var world = World(options: options)
        var random = SeededGenerator(seed: seed)
        world.schedule(Scenario.starts(0..<hosts))
        if hasWrongClocks {
            world.schedule(
                (0..<hosts).map {
                    Step(.zero, .stepWall($0, milliseconds: Int64(random.below(120_000)) - 60_000))
                })
        }
        world.run(until: .seconds(20))
        options.conditions.loss = loss
        world.schedule([Step(.seconds(20), .conditions(options.conditions))])
        for _ in 0..<crashes {
            let victim = random.below(hosts)
            let now = Instant.Span(nanoseconds: Int64(world.time))
            // A random part of a second, so that crashes do not keep step with the probes.
            crash(victim, at: now + .seconds(10) + .milliseconds(random.below(3_000)), in: &world)
            let known = Instant.Span(nanoseconds: Int64(world.time))
            world.schedule([Step(known + .seconds(1), .start(victim))])
            world.run(until: known + .seconds(1))
        }
    }

    /// Crashes a host, and runs until all others know it, for a minute at most.
    mutating func crash(_ victim: Int, at start: Instant.Span, in world: inout World) {
        world.schedule([Step(start, .crash(victim))])
        world.run(until: start)
        world.tally.watch(victim)
        _ = world.run(until: start + .seconds(60), every: .milliseconds(50)) {
            $0.tally.subjects[victim].allDead == nil
        }
        let subject = world.tally.subjects[victim]
        func seconds(_ time: UInt64?) -> Double { time.map { Double($0) / 1e9 - start.seconds } ?? .infinity }
        suspected.add(seconds(subject.firstSuspected))
        dead.add(seconds(subject.firstDead))
        allDead.add(seconds(subject.allDead))
    }

    package static let heading = """
        | profile | hosts | loss | clocks | crashes | first suspects | first dead | all know | 99 % | worst |
        | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
        """

    package var row: String {
        let cells = [
            profile.rawValue, "\(hosts)", "\(Int((loss * 100).rounded())) %",
            hasWrongClocks ? "wrong" : "right",
            "\(allDead.count)", Figures.text(suspected.median), Figures.text(dead.median),
            Figures.text(allDead.median), Figures.text(allDead.quantile(0.99)), Figures.text(allDead.worst),
        ]
        return "| " + cells.joined(separator: " | ") + " |"
    }
}
