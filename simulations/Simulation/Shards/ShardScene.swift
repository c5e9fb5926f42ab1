import GossipCore
import Membership
import Sharding

/// The course of each `ShardStory`. Hosts 0 to 2 vote. Bot 0 runs the only shard, on host 3 or beside the coordinator. The
/// other bots wait for it on host 4. Only in `turnTakenBack` each bot has a shard.
struct ShardScene {
    var world: ProductWorld
    /// The host of the first coordinator.
    private(set) var first = 0
    let home = 3
    private let pool = ShardRegisters.pool(ProductWorld.application)
    private let slots = ShardRegisters.slots(0, of: ProductWorld.application)

    /// Runs until the pool has a coordinator. No bot has started yet.
    init(_ options: ShardOptions, sink: ((String) -> Void)? = nil) {
        // A commit outlasts a tick, so a story can act between a vote and its answer.
        world = ProductWorld(options) { $0.options.commitMilliseconds = 20...24 }
        world.sink = sink
        for bot in world.shardBots.indices { world.shardBots[bot].host = bot == 0 ? home : 4 }
        wait(for: "a coordinator") { $0.coordinator != nil && $0.mesh.isComplete }
        first = world.coordinator ?? 0
        world.backUp(0)
    }

    mutating func play(_ story: ShardStory) {
        for bot in world.shardBots.indices {
            world.shardBots[bot].hasHook = story == .liveResize
            world.shardBots[bot].canSwitch = story == .liveResize
            world.shardBots[bot].wantsShortLease =
                story == .inheritedShortLease || story == .lapseAndLostGrant
        }
        if story.isBesideCoordinator { world.shardBots[0].host = first }
        start(0)
        // In these stories the other bots come later, or they would get the shard too soon.
        if ![.beatAfterDeadline, .lateRequests, .lateRelease, .turnTakenBack].contains(story) {
            startOthers()
        }
        switch story {
        case .loneCoordinator: world.isolate(first)
        case .quietPool: quietPool()
        case .unheardTakeover: unheardTakeover()
        case .ownTakeover: ownTakeover()
        case .quickRestart:
            world.isolate(home)
            restart(first, after: 1)
        case .unheardResignation:
            awaitTermRenewal()
            world.resign(first)
            wait(for: "the resignation") { $0.acceptedRecord?.state == .resigned }
            world.isolate(first)
        case .beatAfterDeadline: beatAfterDeadline()
        case .lateRequests: lateRequests()
        case .grantWithoutBeat: world.isolate(home)
        case .lateAnswers:
            world.delay(to: home, seconds: 5.5)
            world.run(seconds: 3)
            world.isolate(home)
        case .slowAnswer: slowAnswer()
        case .falseAnswers: world.liar = ShardLiar(host: home)
        case .shorterPromise: shorterPromise()
        case .lateRelease: lateRelease()
        case .lostGrant: lostGrant()
        case .lateConnectInResize: lateConnectInResize()
        case .takeoverInResize:
            growWithoutBot()
            world.killNode(first)
        case .turnTakenBack: turnTakenBack()
        case .liveResize:
            world.resize(to: 4, .live)
            wait(for: "the switch", seconds: 60) { $0.shardBots[0].next != nil }
            restart(first, after: 1)
        case .lateShortConnect:
            world.isolate(home)
            deliverConnect(can: .shortLease)
            world.run(seconds: 1)
            world.killNode(first)
        case .inheritedShortLease:
            restart(first)
            world.run(seconds: 20)
            world.isolate(home)
        case .lapseAndLostGrant: lapseAndLostGrant()
        }
    }

    private mutating func quietPool() {
        // If the register stands still, the cut comes just before the others take over.
        var (record, since) = (world.acceptedRecord, world.now)
        world.run(seconds: 20) {
            if $0.acceptedRecord != record { (record, since) = ($0.acceptedRecord, $0.now) }
            return $0.now - since > 4.5
        }
        world.isolate(first)
    }

    private mutating func unheardTakeover() {
        let (term, next) = (world.acceptedRecord?.term, first)
        // The restarted voter goes before the drained ones, and its own copy does not show the takeover.
        for host in 0..<3 where host != next { world.mesh.input(.drain, to: host) }
        awaitTermRenewal()
        restart(next)
        block(pool, at: [next], seconds: 15) { $0.acceptedRecord?.term != term }
        for host in 0..<3 { world.mesh.input(.undrain, to: host) }
        world.isolate(next)
        world.run(seconds: 3)
        world.heal()
        world.run(seconds: 2) { $0.acceptedRecord(at: next)?.term != term }
        // It reads the slots, but cannot renew its term.
        world.run(seconds: world.tick)
        block(pool, seconds: 0.5)
        world.isolate(next, home)
    }

    private mutating func ownTakeover() {
        let former = world.acceptedRecord?.term
        restart(first)
        wait(for: "a takeover") { $0.acceptedRecord?.term != former }
        let term = world.acceptedRecord?.term
        world.isolate(world.electedHost ?? first)
        world.run(seconds: 1.5)
        world.heal()
        wait(for: "a coordinator") { $0.coordinator != nil }
        if world.acceptedRecord?.term != term {
            world.checker.fail("INV-16: a voter waits for its own term to end", world.now)
        }
    }

    private mutating func beatAfterDeadline() {
        missDeadline()
        world.heal()
        block(slots, seconds: 2)
        startOthers()
    }

    private mutating func lateRelease() {
        let term = world.acceptedRecord?.term
        missDeadline()
        // The farewell is lost. It would tell the next coordinator that the lease is over.
        world.isolate(first, home)
        world.resign(first)
        world.isolate(home)
        block(slots, seconds: 1) { $0.acceptedRecord?.state == .resigned }
        // A slow disk makes the former coordinator try for longer.
        world.mesh.hosts[first].commitMilliseconds = 1_500...1_500
        world.isolate(first)
        block(slots, at: [first], seconds: 3) { $0.acceptedRecord?.term != term }
        world.run(seconds: 0.2)
        world.heal()
        world.run(seconds: 3)
        world.mesh.hosts[first].commitMilliseconds = nil
        startOthers()
        world.resign(world.electedHost ?? first)
    }

    private mutating func lateRequests() {
        guard let former = world.shardBots[0].session else { return }
        world.shardBots[0].isLeaving = true
        wait(for: "another session") { ![nil, former].contains($0.shardBots[0].session) }
        startOthers()
        world.run(seconds: 3)
        world.isolate(home)
        deliverConnect(former)
        world.run(seconds: 0.2)
        deliver(.end(former))
    }

    private mutating func slowAnswer() {
        awaitRenewal()
        world.delay(to: home, seconds: 2.7)
        let former = world.shardBots[0].sentAt
        wait(for: "a beat") { $0.shardBots[0].sentAt != former }
        // The beat has arrived, and the answer is on its way.
        world.run(seconds: 0.1)
        world.isolate(home)
    }

    private mutating func shorterPromise() {
        world.mesh.options.settings.shardTerms.promise = .seconds(10)
        for host in world.voters where host != first {
            restart(host)
            world.run(seconds: 2)
        }
        world.killNode(first)
        world.isolate(home)
    }

    private mutating func lostGrant() {
        world.isolate(home)
        world.recoverVoters()
        wait(for: "a coordinator") { $0.coordinator != nil }
        world.run(seconds: 1)
        restart(world.coordinator ?? 0)
    }

    private mutating func lapseAndLostGrant() {
        world.isolate(home)
        world.run(seconds: 1)
        world.backUp(0)
        wait(for: "a successor") { $0.runningShardBots == 2 }
        world.recoverVoters()
        world.heal()
    }

    private mutating func lateConnectInResize() {
        world.killNode(first)
        wait(for: "a coordinator") { $0.coordinator != nil }
        growWithoutBot()
        deliverConnect()
    }

    private mutating func turnTakenBack() {
        // The turns of these bots are 8 s apart.
        for bot in 1...2 { start(bot) }
        world.shardBots[2].isLeaving = true
        wait(for: "a disconnect") { $0.shardBots[2].state != .running }
        world.shardBots[2].kill()
        // The next renewal covers only the turn of bot 1. The coordinator does not learn that it was decided.
        let covered = world.acceptedRecord?.turns ?? 0
        wait(for: "a shorter cover") { ($0.acceptedRecord?.turns ?? 0) + 5_000 < covered }
        world.isolate(first)
        block(pool, seconds: 0.1)
        world.heal()
        world.shardBots[2].start()
        block(pool, seconds: 0.9) { $0.shardBots[2].state == .running }
        world.killNode(first)
        world.shardBots[3].start()
    }

    // MARK: Steps

    /// A story fails if it does not reach the situation that it is about.
    private mutating func wait(for event: String, seconds: Double = 30, _ isReached: (ProductWorld) -> Bool) {
        world.run(seconds: seconds, until: isReached)
        if !isReached(world) { world.checker.fail("story: timeout while waiting for \(event)", world.now) }
        world.sink?("\(world.now) story: \(event)")
    }

    /// Runs while these voters accept no change of a register.
    private mutating func block(
        _ register: RegisterKey, at voters: [Int] = [0, 1, 2], seconds: Double,
        until isReached: (ProductWorld) -> Bool = { _ in false }
    ) {
        for _ in 0..<Int(seconds / world.tick) where !isReached(world) {
            world.outbid(register, at: voters)
            world.run(seconds: world.tick)
        }
    }

    private mutating func start(_ bot: Int) {
        world.shardBots[bot].start()
        wait(for: "a grant") { $0.shardBots[bot].state == .running }
    }

    private mutating func startOthers() {
        for bot in world.shardBots.indices { world.shardBots[bot].start() }
    }

    private mutating func restart(_ host: Int, after seconds: Double = 0) {
        world.killNode(host)
        world.run(seconds: seconds)
        world.startNode(host)
    }

    private mutating func awaitRenewal() {
        let former = world.shardBots[0].promiseEnd
        wait(for: "a 204") { $0.shardBots[0].promiseEnd != former }
    }

    /// Just after a renewal the coordinator may act for the longest time.
    private mutating func awaitTermRenewal() {
        let former = world.acceptedRecord?.renewal
        wait(for: "a renewal") { $0.acceptedRecord?.renewal != former }
    }

    /// Runs until the coordinator tries to free the slot of bot 0, whose node still repeats a beat that was sent in time.
    private mutating func missDeadline() {
        awaitRenewal()
        world.isolate(home)
        world.run(seconds: 10)
        block(slots, seconds: 0.6)
    }

    /// The session of bot 0 is told to stop, but the bot does not hear it.
    private mutating func growWithoutBot() {
        world.isolate(home)
        world.resize(to: 2, .restartingAll)
        world.run(seconds: 5)
    }

    /// A question arrives that bot 0 asked at host 4 long ago.
    private mutating func deliver(_ question: ShardQuestion) {
        let message = ShardMessage.question(1, ProductWorld.application, question)
        world.mesh.command(.send(to: world.mesh.hosts[world.electedHost ?? first].id, message.encoded), at: 4)
    }

    private mutating func deliverConnect(_ request: SessionID? = nil, can abilities: BotAbilities = []) {
        let request = request ?? SessionID(high: world.random.next(), low: world.random.next())
        deliver(
            .connect(request, instance: Shards.hash(world.shardBots[0].instance), cluster: 0, can: abilities))
    }
}
