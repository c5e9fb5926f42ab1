import GossipCore
import Membership
import Operations
import Sharding

/// Holds the view of every node to what Discord sees (INV-17, INV-20). Times are seconds.
struct ViewChecker {
    private static let tolerance = TruthRecord.tolerance

    private var numbers: [[String]: ClusterNumber] = [:]
    /// The guilds of the last program that answered for each cluster.
    private var guilds: [String: [Int]] = [:]
    /// Since when each cluster has had a program that answers all its guilds, at a host that reaches the majority.
    private var upSince: [String: Double] = [:]
    private var troubledAt = 0.0

    /// When each guild last had a program that would have answered.
    private var reachedAt = [Double](repeating: 0, count: SimulatedDiscord.guilds)

    /// Call it after each step.
    /// - Parameter mustAlarm: the guilds whose outage no operator has asked for.
    mutating func observe(_ world: ProductWorld, mustAlarm: Set<Int>, hasFault: Bool) -> String? {
        let reachable = world.reachableGuilds
        for guild in reachable { reachedAt[guild] = world.now }
        // A program that has just connected is up, although its first answer is still on its way.
        let darkness = reachedAt.indices.map {
            min(
                world.now - max(reachedAt[$0], world.hosted.connectedAt[$0]),
                world.hosted.discord.darkness(of: $0, at: world.milliseconds))
        }
        let former = exchange(&upSince, with: [:])
        // In a resize, a host that is cut off may still have a program of that name with other guilds.
        for (address, program) in world.hosted.programs.sorted(by: {
            $0.program.startedAt < $1.program.startedAt
        }) where program.served == program.numbers && program.terminatedAt == nil {
            let own = SimulatedDiscord.guilds(of: program.numbers, count: program.count)
            guilds[program.identity] = own
            guard program.isOpen(at: world.mesh.monotonic(at: address.host)),
                own.allSatisfy({ darkness[$0] == 0 }),
                world.hosts[address.host].reachesMajority
            else { continue }
            upSince[program.identity] = former[program.identity] ?? world.now
        }
        if hasFault || reachable.count < SimulatedDiscord.guilds { troubledAt = world.now }
        for host in world.hosts.indices where world.now - world.hosts[host].lackedMajorityAt > Self.tolerance
        {
            guard let assessment = world.operations[host].assessment,
                assessment.picture.now == world.mesh.monotonic(at: host)
            else { continue }
            let judgement = assessment.judgement
            if let lie = checkRows(assessment.picture, darkness, world) {
                return "INV-20: host \(host) \(lie)"
            }
            guard
                let lie = check(
                    assessment, darkness.map { min($0, world.now - world.hosts[host].lackedMajorityAt) },
                    mustAlarm, at: world.now)
            else { continue }
            return
                "INV-17: host \(host) \(lie) \(([judgement.headline] + judgement.problems.map(\.what)).map(\.plain))"
        }
        return nil
    }

    private mutating func checkRows(_ picture: FleetPicture, _ darkness: [Double], _ world: ProductWorld)
        -> String?
    {
        let rows = picture.fleets.flatMap(\.clusters)
        for row in rows {
            if let number = row.number,
                numbers.updateValue(number, forKey: [row.fleet, row.identity]) ?? number != number
            {
                return "gives \(row.identity) another number"
            }
            if row.down != .disconnected,
                guilds[row.identity]?.contains(where: { darkness[$0] > Self.tolerance }) == true
            {
                return "does not show that \(row.identity) is down"
            }
        }
        return upSince.keys.sorted().first { identity in
            world.now - (upSince[identity] ?? world.now) > Self.tolerance
                && !rows.contains { $0.identity == identity && $0.isUp }
        }.map { "does not show that \($0) is up" }
    }

    private func check(_ assessment: Assessment, _ darkness: [Double], _ mustAlarm: Set<Int>, at now: Double)
        -> String?
    {
        let (judgement, isResizing) = (assessment.judgement, assessment.picture.pools.first?.resize != nil)
        if judgement.problems.contains(where: {
            [.sharedIdentity, .clusterDown].contains($0.kind)
                || $0.kind == .unreported && $0.severity != .down
        }) {
            return "raises a false alarm"
        }
        if now - troubledAt > Self.tolerance,
            judgement.bots != .up && !isResizing
                || judgement.problems.contains(where: { $0.severity == .down })
        {
            return "does not call the bot up"
        }
        if let guild = darkness.firstIndex(where: { $0 > Self.tolerance }), judgement.bots == .up {
            return "calls the bot up while guild \(guild) is dark"
        }
        let patience = Self.tolerance + Double(GatedProgram.probeSpan) / 1_000
        return mustAlarm.sorted().first { darkness[$0] > patience && judgement.isHealthy }.map {
            "has no problem while guild \($0) is dark"
        }
    }

    /// At rest, each node has one row for each process, and no other.
    /// - Parameter size: of all clusters, if they have to be whole blocks.
    static func checkRest(_ world: ProductWorld, size: Int?) -> String? {
        let programs = world.hosted.programs.map(\.program)
        if let size,
            let split = programs.first(where: {
                $0.numbers
                    != Array($0.numbers[0] / size * size..<min(($0.numbers[0] / size + 1) * size, $0.count))
            })
        {
            return "INV-20: a process runs the shards \(split.numbers), which are no whole cluster"
        }
        for host in world.hosts.indices {
            let rows =
                world.operations[host].assessment?.picture.fleets.flatMap(\.clusters).filter { !$0.isRetired }
                ?? []
            guard
                rows.map(\.identity).sorted() != programs.map(\.identity).sorted()
                    || rows.contains(where: { $0.number == nil })
            else { continue }
            return "INV-20: host \(host) shows \(rows.map(\.identity)) for \(programs.map(\.identity))"
        }
        return nil
    }
}
