import ArgumentParser
package import Simulation

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

extension Simulate {
    /// Runs all studies or the one of `--study`, at several sizes and at that of `--nodes`. Prints tables, and writes them to `--output`.
    func measure() throws {
        var measurements = Measurements { line in
            print(line)
            fflush(nil)
        }
        let sizes = Set([10, 50, 100, 1_000] + (nodes.map { [$0] } ?? [])).sorted()
        for study in study.map({ [$0] }) ?? Measurements.Study.allCases {
            measurements.perform(study, sizes: sizes, seed: from)
        }
        guard let output else { return }
        for file in measurements.files {
            let path = output + "/" + file.name
            guard let stream = fopen(path, "w") else { throw ValidationError("cannot write \(path)") }
            fputs(file.text, stream)
            fclose(stream)
        }
    }

    /// - Returns: the number of violations.
    func lifeStudy() -> Int {
        print(
            "| weeks | voter sets | other entries | members | registers | disk, KB | peak memory of the simulator, MB |"
        )
        var study = LifeStudy(seed: from)
        let violations = study.perform { sample in
            guard sample.round % 10 == 0 else { return }
            var usage = rusage()
            getrusage(0, &usage)
            let cells = [
                sample.round * 2, sample.voterSets, sample.entries, sample.members, sample.registers,
                sample.diskBytes / 1_000, usage.ru_maxrss / 1_024,
            ]
            print("| \(cells.map(String.init).joined(separator: " | ")) |")
            fflush(nil)
        }
        for violation in violations { print(violation) }
        return violations.count
    }

    /// Measures the traffic and processor time of nodes while bots hold shards.
    func shardStudy() {
        print(ShardStudy.heading)
        let sizes = [(50, 50), (500, 500), (2_000, 2_000), (20, 5_000), (20, 16_000)]
        for (hosts, sessions) in sizes where nodes.map({ $0 == hosts }) ?? true {
            var study = ShardStudy(hosts: hosts, sessions: sessions)
            study.perform(seed: from)
            print(study.row)
            fflush(nil)
        }
    }
}

extension Measurements.Study: ExpressibleByArgument {}
