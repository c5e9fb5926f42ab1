import GossipCore
import Membership
import Operations
import Sharding

/// Moments that last a second or two, so that a random reader seldom meets them. Each has its own rule in the judge or in
/// what it reads (INV-17). The seeds take the scenes in turn.
enum JudgeScene: CaseIterable {
    case oldCopy, newVoter, handedOverPool, failingGrant, newTerm, spareInGap, briefSuspicion, formerVoter
    case deafKeeper, quickReboot, lateJudge, brokenLink

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        let scene = allCases[Int((seed &- 1) % UInt64(allCases.count))]
        var world = ProductWorld(
            seed: seed, hosts: [.formerVoter, .deafKeeper].contains(scene) ? 4 : 3, shards: 1)
        world.sink = sink
        world.note("scenes \(scene)")
        world.run(seconds: 15)
        let home = ((world.coordinator ?? 0) + 1) % 3
        for _ in 0..<2 {
            world.addProcess(at: home, isNamed: true, wantsShortLease: scene == .oldCopy)
            world.run(seconds: 10 + Double(world.random.below(10)) * ProductWorld.step)
        }
        if let fault = scene.play(&world) { world.checker.fail("INV-17: \(scene): \(fault)", world.now) }
        return world.outcome(seed: seed)
    }

    /// - Returns: what was untrue.
    private func play(_ world: inout ProductWorld) -> String? {
        guard let coordinator = world.coordinator, let picture = world.mesh.picture(coordinator),
            picture.pools.first?.holders.first?.isRunning == true
        else { return "the bot does not run" }
        return switch self {
        case .oldCopy: Self.oldCopy(&world, at: (coordinator + 2) % 3)
        case .handedOverPool: Self.handedOverPool(world, at: coordinator)
        case .formerVoter: Self.formerVoter(&world, at: coordinator)
        case .deafKeeper: Self.deafKeeper(&world, at: coordinator)
        case .quickReboot: Self.quickReboot(&world, at: (coordinator + 1) % 3)
        case .lateJudge: Self.lateJudge(Film(picture))
        case .brokenLink: Self.brokenLink(&world)
        case .newVoter: Self.newVoter(Film(picture))
        case .failingGrant: Self.failingGrant(Film(picture))
        case .newTerm: Self.newTerm(Film(picture))
        case .spareInGap: Self.spareInGap(Film(picture))
        case .briefSuspicion: Self.briefSuspicion(Film(picture))
        }
    }

    /// A node hears nothing for longer than a short lease allows a bot to be silent. The bot beats on.
    private static func oldCopy(_ world: inout ProductWorld, at host: Int) -> String? {
        world.mesh.perform(.lose(host, out: 0, into: 1))
        for _ in 0..<16 {
            world.run(seconds: ProductWorld.step)
            guard let pool = world.mesh.picture(host)?.pools.first, pool.source == .followed else { break }
            if pool.holders.contains(where: { $0.shardState == .silent }) {
                return "an old copy calls a beating bot silent"
            }
        }
        return nil
    }

    /// The coordinator's right ends, and it is read before it has begun to follow its successor.
    private static func handedOverPool(_ world: ProductWorld, at host: Int) -> String? {
        var roster = world.mesh.hosts[host].process?.roster
        var outbox = RosterOutbox()
        let (now, wall) = (world.mesh.monotonic(at: host), world.mesh.wall(at: host))
        roster?.handle(.look(RequestID(.max), nil), at: now, wall: wall, into: &outbox)
        let findings = roster?.picture(at: now + .seconds(30), wall: wall.shifted(by: 30_000)).findings
        return findings?.lacksShards == true ? nil : "the node forgets the pool instead of doubting"
    }

    /// A voter's proposals fail until it learns that it was replaced.
    private static func formerVoter(_ world: inout ProductWorld, at host: Int) -> String? {
        world.mesh.perform(.lose(host, out: 0, into: 1))
        world.addProcess(at: host, isNamed: true, isCluster: true)
        world.run(seconds: 120) { !$0.voters.contains(host) }
        world.run(seconds: Double(world.random.below(8)))
        world.mesh.perform(.lose(host, out: 0, into: 0))
        for _ in 0..<40 {
            world.run(seconds: ProductWorld.step)
            guard let picture = world.mesh.picture(host), !picture.status.voting.isVoter else { continue }
            if !picture.status.voting.hasMajority, picture.members.allSatisfy({ $0.record.state == .alive }) {
                return "a former voter says that the majority is lost"
            }
        }
        return nil
    }

    /// A keeper of the history hears nothing, takes all others for dead, and loses its vote.
    private static func deafKeeper(_ world: inout ProductWorld, at host: Int) -> String? {
        for (loss, seconds) in [(1.0, 90.0), (0, 60)] {
            world.mesh.perform(.lose(host, out: 0, into: loss))
            world.run(seconds: seconds)
        }
        // A later fault makes it a keeper again, and so its records are copied.
        let (lost, reader) = (world.voters[0], world.voters[1])
        world.crashHost(lost)
        world.run(seconds: 60)
        let records = world.operations[reader].historian.book.entries().map(\.record).filter {
            $0.kind == .node
        }
        for other in world.hosts.indices where other != lost {
            let name = world.mesh.hosts[other].name
            let last = records.filter { $0.node == name }.max { $0.start < $1.start }
            if last?.what == "dead" { return "the history leaves \(name) dead" }
        }
        return nil
    }

    /// A host dies, and its node is back before the bot's beat is overdue. The bot starts later.
    private static func quickReboot(_ world: inout ProductWorld, at host: Int) -> String? {
        func believers() -> Int {
            world.hosts.indices.count {
                world.mesh.picture($0)?.pools.first?.holders.first?.isRunning == true
            }
        }
        world.crashHost(host)
        for _ in 0..<60 where believers() > 0 { world.run(seconds: ProductWorld.step) }
        world.startNode(host)
        for _ in 0..<60 {
            world.run(seconds: ProductWorld.step)
            if believers() > 0 { return "the return of its node revives a dead bot" }
        }
        for bot in world.bots.indices { world.repairProcess(of: bot) }
        for _ in 0..<240 where believers() < 3 { world.run(seconds: ProductWorld.step) }
        return believers() == 3 ? nil : "the shard stays lost although its bot is back"
    }

    /// Others conclude from a complete testimony that what it lacks has just begun.
    private static func newVoter(_ film: Film) -> String? {
        var film = film
        film.knowledge = .absent
        guard !film.run(seconds: 3).testimony.isComplete else {
            return "it vouches for a pool that it has not seen"
        }
        film.knowledge = .present
        return film.run(seconds: 1).testimony.isComplete ? nil : "it does not vouch for what it sees"
    }

    /// A node looks for the first time, a minute into an outage that a voter has watched.
    private static func lateJudge(_ film: Film) -> String? {
        var voter = film
        voter.run(seconds: 5)
        voter.holder.shardState = .disconnected
        let watched = voter.run(seconds: 60)
        var late = Film(voter.picture)
        late.picture.findings.testimonies = [watched.testimony]
        let times = [watched, late.run(seconds: 20)].compactMap {
            $0.judgement.problems.first { $0.shards == [0] }?.since
        }
        return times.count == 2 && times[1].age(of: times[0]) <= 2_000
            ? nil : "it dates the outage from its own first look"
    }

    /// A proposal fails across a broken link, although all voters run.
    private static func brokenLink(_ world: inout ProductWorld) -> String? {
        world.cutLink(from: world.mesh.hosts[0].region, to: world.mesh.hosts[1].region, isOneWay: false)
        world.run(seconds: 60)
        guard var film = world.mesh.picture(0).map(Film.init) else { return "the node has ended" }
        (film.picture.status.hasMajority, film.picture.status.pendingReason) = (false, .noMajority)
        return film.run(seconds: 15).judgement.problems.contains { $0.kind == .noMajority }
            ? "it blames the voters" : nil
    }

    /// A free shard goes to a bot whose first beat reports a failure.
    private static func failingGrant(_ film: Film) -> String? {
        var film = film
        film.run(seconds: 5)
        let (start, holder) = (film.picture.generatedAt, film.pool.holders[0])
        (film.pool.holders, film.pool.idleSince) = ([], start)
        film.run(seconds: 30)
        let grant = film.picture.generatedAt
        (film.pool.holders, film.pool.idleSince) = ([holder], nil)
        (film.holder.shardState, film.holder.report.gateway) = (.held, nil)
        (film.holder.since, film.holder.turnAt, film.holder.lastBeat) = (grant, grant, grant)
        film.run(seconds: 3)
        (film.holder.shardState, film.holder.lastBeat) = (.disconnected, film.picture.generatedAt)
        let since = film.run(seconds: 15).judgement.problems.first { $0.shards == [0] }?.since
        return since.map { $0.age(of: start) <= 2_000 } == true
            ? nil : "the outage begins again with the grant"
    }

    /// A bot could not beat while the coordinator changed. One judge has seen the former term, and one has not.
    private static func newTerm(_ first: Film) -> String? {
        var watching = first
        watching.run(seconds: 10)
        for var film in [first, watching] {
            film.pool.term = film.pool.term.map { $0 + 1 }
            (film.holder.shardState, film.holder.lastBeat) = (
                .silent, film.picture.generatedAt.earlier(by: 14_000)
            )
            guard !film.run(seconds: 5).judgement.problems.contains(where: { $0.shards == [0] }) else {
                return "the bot gets no time to reach the new coordinator"
            }
            guard film.run(seconds: 5).judgement.problems.contains(where: { $0.shards == [0] }) else {
                return "a bot that stays silent is overlooked"
            }
        }
        return nil
    }

    /// A spare leaves while the pool is out of view. Only one that was seen to wait for a minute was margin.
    private static func spareInGap(_ first: Film) -> String? {
        for (seen, gap, isLoss) in [(30, 40, false), (70, 0, true)] {
            var film = first
            film.run(seconds: seen)
            film.knowledge = .former
            film.run(seconds: gap)
            (film.knowledge, film.pool.health.spares, film.pool.health.sparePlaces) = (.present, 0, [])
            let isReported = film.run(seconds: 15).judgement.problems.contains { $0.kind == .spares }
            if isReported != isLoss {
                return "it \(isLoss ? "misses" : "invents") the loss of the last spare"
            }
        }
        return nil
    }

    /// A voter refutes a suspicion within a round trip. Until then its vote counts.
    private static func briefSuspicion(_ film: Film) -> String? {
        var film = film
        let other = film.picture.members[0].record.id == film.picture.status.own.id ? 1 : 0
        film.picture.members[other].record.state = .suspect
        film.picture.members[other].sinceWall = film.picture.generatedAt
        let counts = [2, 2].map { film.run(seconds: $0).judgement.margin.votingCount }
        return counts == [3, 2] ? nil : "it counts \(counts) voters after 2 and 4 s"
    }
}

/// A judge that gets one picture every second, as a scene changes it. No voter testifies.
private struct Film {
    var picture: FleetPicture
    private var judge = Judge()

    init(_ picture: FleetPicture) {
        self.picture = picture
        self.picture.findings.testimonies = []
    }

    var pool: ShardPool {
        get { picture.pools[0] }
        set { picture.pools[0] = newValue }
    }

    var holder: ShardPool.Holder {
        get { pool.holders[0] }
        set { pool.holders[0] = newValue }
    }

    var knowledge: Findings.Knowledge? {
        get { picture.findings.pools[pool.application] }
        set { picture.findings.pools[pool.application] = newValue }
    }

    @discardableResult
    mutating func run(seconds: Int) -> Assessment {
        for _ in 0..<seconds {
            _ = judge.assess(picture)
            picture.now = picture.now + .seconds(1)
            picture.generatedAt = picture.generatedAt.shifted(by: 1_000)
        }
        return judge.assess(picture)
    }
}
