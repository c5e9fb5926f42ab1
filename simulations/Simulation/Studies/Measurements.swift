import GossipCore

/// Runs the studies of `simulate --scale`, and writes their page and plots.
package struct Measurements {
    package enum Study: String, Sendable, CaseIterable { case sizes, crashes, partitions, loss, stalls }

    package struct File {
        package var name: String
        package var text: String
    }

    /// For 50 real processes of serf 0.8: the loss in percent, and the healthy members called dead in a node-hour.
    private static let serfDeaths: [(x: Double, y: Double)] = [(10, 0.5), (30, 7.2)]

    private var scale: [ScaleStudy] = []
    private var crashes: [CrashStudy] = []
    private var loss: [LossStudy] = []
    private var stalls: [StallStudy] = []
    private var partitions: [PartitionStudy] = []
    /// Receives each row when it is measured.
    private let progress: (String) -> Void

    package init(progress: @escaping (String) -> Void) { self.progress = progress }

    /// - Parameter sizes: numbers of hosts. Above 100 there is one seed and fewer rounds, above 1,000 one round.
    package mutating func perform(_ study: Study, sizes: [Int], seed: UInt64) {
        // Each of thousands of hosts checks the signature of every other one.
        SignatureScheme.$current.withValue(.double) {
            switch study {
            case .sizes: measureSizes(sizes, seed: seed)
            case .crashes: measureCrashes(seed: seed)
            case .partitions: measurePartitions(seed: seed)
            case .loss: measureLoss(seed: seed)
            case .stalls: measureStalls(seed: seed)
            }
        }
    }

    private mutating func measureSizes(_ sizes: [Int], seed: UInt64) {
        progress(ScaleStudy.heading)
        for hosts in sizes {
            var study = ScaleStudy(hosts: hosts)
            for seed in seed..<seed + (hosts <= 100 ? 3 : 1) {
                study.perform(seed: seed, rounds: hosts <= 100 ? 9 : hosts <= 1_000 ? 3 : 1)
            }
            progress(study.row)
            scale.append(study)
        }
    }

    private mutating func measureCrashes(seed: UInt64) {
        progress(CrashStudy.heading)
        let studies = [
            CrashStudy(hosts: 100), CrashStudy(hosts: 100, loss: 0.1), CrashStudy(hosts: 100, loss: 0.3),
            CrashStudy(hosts: 100, hasWrongClocks: true), CrashStudy(hosts: 5), CrashStudy(hosts: 1_000),
            CrashStudy(hosts: 100, profile: .local), CrashStudy(hosts: 100, profile: .wan),
        ]
        for var study in studies {
            study.perform(seed: seed, crashes: study.hosts <= 100 ? 300 : 30)
            progress(study.row)
            crashes.append(study)
        }
    }

    private mutating func measurePartitions(seed: UInt64) {
        progress(PartitionStudy.heading)
        for (seconds, rounds) in [(60, UInt64(5)), (21_600, 1)] {
            var study = PartitionStudy(hosts: 100, seconds: seconds)
            for seed in seed..<seed + rounds { study.perform(seed: seed) }
            progress(study.row)
            partitions.append(study)
        }
    }

    private mutating func measureLoss(seed: UInt64) {
        progress(LossStudy.heading)
        for share in [0, 0.05, 0.1, 0.2, 0.3] {
            var study = LossStudy(hosts: 100, loss: share)
            // 100 hosts for 2.4 h are 10 node-days.
            study.perform(seed: seed, seconds: 8_640)
            progress(study.row)
            loss.append(study)
        }
    }

    private mutating func measureStalls(seed: UInt64) {
        progress(StallStudy.heading)
        for stall in StallStudy.Stall.allCases {
            for hasLifeguard in [false, true] {
                for stalled in [1, 4, 16] {
                    var study = StallStudy(
                        hosts: 64, stalled: stalled, stall: stall, hasLifeguard: hasLifeguard)
                    for seed in seed..<seed + 3 { study.perform(seed: seed, seconds: 300) }
                    progress(study.row)
                    stalls.append(study)
                }
            }
        }
    }

    /// The page and its plots, with their names in `docs/measurements`.
    package var files: [File] {
        let tables =
            ["## Sizes", "", ScaleStudy.heading] + scale.map(\.row)
            + ["", "## Crashes", "", CrashStudy.heading] + crashes.map(\.row)
            + ["", "## Partitions", "", PartitionStudy.heading] + partitions.map(\.row)
            + ["", "## Loss", "", LossStudy.heading] + loss.map(\.row)
            + ["", "## Members that stall", "", StallStudy.heading] + stalls.map(\.row)
        return [
            File(name: "simulator-tables.md", text: Self.preface + tables.joined(separator: "\n") + "\n"),
            File(name: "simulator-times.svg", text: times.svg),
            File(name: "simulator-traffic.svg", text: traffic.svg),
            File(name: "simulator-loss.svg", text: lossPlot.svg),
        ]
    }

    private static let preface = """
        # What the simulator measured

        Made by `simulate --scale`; do not edit. Times in seconds, medians unless a worst value is given in
        brackets; bytes with IP and UDP headers; profile `lan`; delays of 0.15 ms plus an exponential with mean
        0.25 ms. `simulator.md` says what the figures mean. Three seeds and 27 crashes, joins and changes up to 100 hosts;
        one seed and 3 of each at 1,000; one of each beyond. 10 node-days at each loss. A suspicion or a death counts once
        for each host that holds it. "Crashes" has more of them: 300, and 30 among 1,000 hosts. Profile `wan` has delays
        of 40 ms plus an exponential with mean 30 ms. A wrong clock is off by up to a minute.


        """

    private var times: Plot {
        func line(_ name: String, _ value: (ScaleStudy) -> Double) -> Plot.Series {
            Plot.Series(name: name, points: scale.map { (Double($0.hosts), value($0)) })
        }
        return Plot(
            title: "From an event until all know", unit: "seconds, medians",
            series: [
                line("crash: first suspects") { $0.crashes.suspected.median },
                line("crash: first dead") { $0.crashes.dead.median },
                line("crash: all know") { $0.crashes.allDead.median },
                line("one joins") { $0.join.median }, line("all start at once") { $0.massJoin.median },
                line("a cluster registers") { $0.changeAll.median },
            ])
    }

    private var traffic: Plot {
        Plot(
            title: "Idle traffic of a host", unit: "bytes a second with headers",
            series: [
                Plot.Series(
                    name: "bytes", points: scale.map { (Double($0.hosts), $0.idleBytes.median) })
            ])
    }

    private var lossPlot: Plot {
        func line(_ name: String, _ value: (LossStudy) -> Double) -> Plot.Series {
            Plot.Series(name: name, points: loss.map { ($0.loss * 100, value($0)) })
        }
        return Plot(
            title: "Healthy members, by loss", unit: "times a node-hour",
            series: [
                line("called dead") { $0.deathsANodeHour },
                line("suspected by an observer") { $0.suspicionsANodeHour },
                Plot.Series(name: "called dead, serf", points: Self.serfDeaths),
            ], axis: .linear("% loss"))
    }
}
