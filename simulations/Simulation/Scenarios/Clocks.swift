import GossipCore
import Membership

extension Scenario {
    static let clockIn2038 = Scenario(
        name: "clock-in-2038",
        summary:
            "The clock of one host says 2038, that of another 1970: moved bots still get their new home, "
            + "and a member that any host forgets stays forgotten.",
        hosts: 9
    ) { seed, hosts in
        let far = Int64(2_147_483_648_000) - VirtualClock.wallOrigin
        var steps = [
            Step(.zero, .stepWall(hosts - 1, milliseconds: far)),
            Step(.zero, .stepWall(hosts - 2, milliseconds: -VirtualClock.wallOrigin)),
        ]
        steps += starts(0..<hosts) + bots(hosts, hosts: hosts, from: .seconds(5))
        for bot in 0..<hosts { steps.append(Step(.seconds(30), .moveBot(bot, to: 3 + bot % (hosts - 3)))) }
        // While another host is away, a host with a right clock, the one ahead and the one behind forget one host
        // each. Then they restart.
        steps.append(Step(.seconds(10), .pause(4, for: .seconds(30))))
        for (gone, by) in [3, hosts - 1, hosts - 2].enumerated() {
            steps += [Step(.seconds(8), .crash(gone)), Step(.seconds(25), .forget(gone, by: by))]
            steps += [Step(.seconds(33), .crash(by)), Step(.seconds(34), .start(by))]
        }
        // With many bots some report is always on its way, so maps would never be equal.
        steps += (0..<hosts).map { Step(.seconds(45), .stopBot($0)) }
        var run = Run(
            title: "clock-in-2038", options: options(seed, hosts), steps: steps, faultsEnd: .seconds(45),
            bound: .seconds(10))
        run.proof = { facts in
            facts.clockYears < 2 || facts.forgets < 3
                ? "\(facts.clockYears) wrong clocks, \(facts.forgets) forgotten" : nil
        }
        run.expectation = { $0.botWithWrongHome() ?? $0.hostHolding(anyOf: 0..<3) }
        return run
    }

    static let tombstonesEnd = Scenario(
        name: "tombstones-end",
        summary:
            "After a month most hosts drop a tombstone. One that still has it restarts, and all maps are equal.",
        hosts: 9
    ) { seed, hosts in
        let victim = hosts - 1
        var steps = starts(0..<hosts)
        steps += [Step(.seconds(10), .crash(victim)), Step(.seconds(30), .forget(victim, by: 0))]
        for host in 0..<hosts - 3 {
            steps.append(Step(.seconds(60), .stepWall(host, milliseconds: 31 * 86_400_000)))
        }
        // Its disk still has the tombstone after the others dropped theirs.
        steps += [Step(.seconds(3_000), .crash(2)), Step(.seconds(3_800), .start(2))]
        var run = Run(
            title: "tombstones-end", options: options(seed, hosts), steps: steps, faultsEnd: .seconds(3_800),
            bound: .seconds(10))
        run.proof = { $0.forgets == 0 ? "no host was forgotten" : nil }
        run.expectation = { world in
            for host in world.hosts where host.isUp {
                let count = host.process?.roster.node.memberItems ?? 0
                if count != hosts - 1 { return "host \(host.index) holds \(count) members and tombstones" }
            }
            return world.hostHolding(anyOf: victim..<hosts)
        }
        return run
    }
}

extension Node {
    /// The number of members and tombstones in the map of a mesh without bots. The other entries are candidacies,
    /// notices and voter sets.
    var memberItems: Int {
        entryCount - [2, 3, 130, 196].reduce(0) { $0 + entries(in: Keyspace(rawValue: $1)).count }
    }
}

extension World {
    /// Describes a bot that some host shows at the wrong home, if there is one.
    func botWithWrongHome() -> String? {
        for host in hosts where host.isUp {
            let clusters = picture(host.index)?.fleets.flatMap(\.clusters) ?? []
            for bot in bots
            where clusters.first(where: { $0.identity == bot.identity })?.home != hosts[bot.home].id {
                return "host \(host.index) shows another home of \(bot.identity)"
            }
        }
        return nil
    }

    /// Describes a host that still holds one of these forgotten members, if there is one.
    func hostHolding(anyOf gone: Range<Int>) -> String? {
        for host in hosts where host.isUp {
            for member in gone {
                guard let state = host.process?.roster.node.member(hosts[member].id)?.record.state else {
                    continue
                }
                return "host \(host.index) holds host \(member) as \(state), though it was forgotten"
            }
        }
        return nil
    }
}
