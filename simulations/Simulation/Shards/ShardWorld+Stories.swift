import GossipCore
import Membership
import Sharding

// The course of each story. Hosts 0 to 2 vote. Bot 0 runs the only shard, on host 3 or beside the coordinator. The
// other bots wait for it on host 4. Only in `turnTakenBack` each bot has a shard.
extension ShardWorld {
    private static let home = 3

    mutating func play(_ story: ShardStory) {
        for bot in bots.indices {
            bots[bot].host = bot == 0 ? Self.home : 4
            bots[bot].hasHook = false
            bots[bot].instance = "bot-\(bot)"
            bots[bot].canSwitch = story == .liveResize
            bots[bot].wantsShortLease = story == .inheritedShortLease || story == .lapseAndLostGrant
            if story == .liveResize { bots[bot].hasHook = true }
        }
        for host in hosts.indices { start(host) }
        run(seconds: 10) { $0.coordinator != nil }
        guard let first = coordinator else { return }
        if story.isBesideCoordinator { bots[0].host = first }
        startBot(0)
        run(seconds: 10) { $0.isRunning(0) }
        switch story {
        // In these stories the other bots come later, or they would get the shard too soon.
        case .beatAfterDeadline, .lateRequests, .lateRelease, .turnTakenBack: break
        default: startOthers()
        }
        switch story {
        case .loneCoordinator: cutOff(first)
        case .quietPool:
            run(until: 4_900_000_000 + UInt64(random.below(60)) * 100_000_000)
            cutOff(first)
        case .unheardTakeover: playUnheardTakeover(first)
        case .ownTakeover: playOwnTakeover(first)
        case .quickRestart: playQuickRestart(first)
        case .unheardResignation: playUnheardResignation(first)
        case .beatAfterDeadline: playBeatAfterDeadline(first)
        case .lateRequests: playLateRequests(first)
        case .grantWithoutBeat: cutOff(Self.home)
        case .lateAnswers:
            slow[Self.home] = 5_000..<6_000
            run(seconds: 3)
            cutOff(Self.home)
        case .slowAnswer: playSlowAnswer()
        case .shorterPromise: playShorterPromise(first)
        case .lateRelease: playLateRelease(first)
        case .lostGrant: playLostGrant()
        case .lateConnectInResize: playLateConnectInResize(first)
        case .turnTakenBack: playTurnTakenBack(first)
        case .liveResize: playLiveResize(first)
        case .lateShortConnect: playLateShortConnect(first)
        case .inheritedShortLease:
            crash(first)
            start(first)
            run(seconds: 20)
            cutOff(Self.home)
        case .lapseAndLostGrant: playLapseAndLostGrant()
        }
    }

    private mutating func playUnheardTakeover(_ first: Int) {
        let term = record?.term
        crash(first)
        start(first)
        poolChanges = .unheard
        run(seconds: 10) { $0.record?.term != term }
        guard let next = coordinator else { return }
        run(seconds: 4)
        poolChanges = .decided
        run(seconds: 2) { $0.isCoordinator(next) }
        // It reads the slots, but cannot renew its term.
        poolChanges = .lost
        run(seconds: 0.5)
        perform(.partition([next, Self.home], isOneWay: false))
        poolChanges = .decided
    }

    private mutating func playOwnTakeover(_ first: Int) {
        let former = record?.term
        crash(first)
        start(first)
        poolChanges = .unheard
        run(seconds: 15) { $0.record?.term != former }
        let term = record?.term
        poolChanges = .decided
        run(seconds: 15) { $0.hosts.indices.contains(where: $0.isCoordinator) }
        if record?.term != term { checker.violation = "INV-16: a voter waits for its own term to end" }
    }

    private mutating func playQuickRestart(_ first: Int) {
        cutOff(Self.home)
        crash(first)
        run(seconds: 1)
        start(first)
    }

    private mutating func playUnheardResignation(_ first: Int) {
        // Just after a renewal the coordinator may act for the longest time.
        let renewal = record?.renewal
        run(seconds: 2) { $0.record?.renewal != renewal }
        handle(.resign, at: first)
        run(seconds: 2) { $0.record?.state == .resigned }
        cutOff(first)
    }

    private mutating func playBeatAfterDeadline(_ first: Int) {
        awaitRenewal()
        slotsAreLate[first] = 2_000
        slow[first] = 1_100..<1_200
        run(seconds: 12) { !$0.isRunning(0) }
        // The beat that the bot sent in time arrives after the deadline.
        run(seconds: 3) { $0.isRunning(0) }
        slotsAreLate[first] = nil
        slow[first] = nil
        startOthers()
    }

    private mutating func playLateRequests(_ first: Int) {
        guard let former = bots[0].session else { return }
        bots[0].isLeaving = true
        run(seconds: 20) { $0.isRunning(0) && $0.bots[0].session != former }
        startOthers()
        run(seconds: 3)
        cutOff(Self.home)
        deliver(.connect(former, instance: Shards.hash(bots[0].instance), cluster: 0), to: first)
        run(seconds: 0.1)
        deliver(.end(former), to: first)
    }

    private mutating func playSlowAnswer() {
        awaitRenewal()
        slow[Self.home] = 2_600..<2_800
        let former = bots[0].sentAt
        run(seconds: 5) { $0.bots[0].sentAt != former }
        // The beat has arrived, and the answer is on its way.
        run(seconds: 0.1)
        cutOff(Self.home)
    }

    private mutating func playShorterPromise(_ first: Int) {
        options.terms.promise = .seconds(10)
        for host in 0..<options.voters where host != first {
            crash(host)
            start(host)
            run(seconds: 2)
        }
        crash(first)
        cutOff(Self.home)
    }

    private mutating func playLateRelease(_ first: Int) {
        awaitRenewal()
        cutOff(Self.home)
        slotsAreLate[first] = 4_000
        // The deadline is over, and the next beat is on its way.
        run(seconds: 10.6)
        handle(.resign, at: first)
        run(seconds: 2) { $0.coordinator != first }
        perform(.healPartition)
        run(seconds: 10) { $0.isFree(0) }
        startOthers()
        slotsAreLate[first] = nil
        coordinator.map { handle(.resign, at: $0) }
    }

    private mutating func playLostGrant() {
        cutOff(Self.home)
        recover(from: registers.filter { $0.key == ShardRegisters.pool(application) })
        run(seconds: 1)
        coordinator.map { crash($0) }
    }

    private mutating func playLapseAndLostGrant() {
        cutOff(Self.home)
        let slots = registers.filter { $0.key != ShardRegisters.pool(application) }
        run(seconds: 20)
        recover(from: registers.merging(slots) { $1 })
        perform(.healPartition)
    }

    private mutating func playLateShortConnect(_ first: Int) {
        cutOff(Self.home)
        let former = SessionID(high: random.next(), low: random.next())
        deliver(
            .connect(former, instance: Shards.hash(bots[0].instance), cluster: 0, can: .shortLease), to: first
        )
        run(seconds: 1)
        crash(first)
    }

    private mutating func recover(from left: [RegisterKey: [UInt8]]) {
        for host in 0..<options.voters { crash(host) }
        registers = ShardRegisters.recovered(left)
        for host in 0..<options.voters {
            hosts[host].copy = registers[ShardRegisters.pool(application)]
            start(host)
        }
        run(seconds: 10) { $0.record?.state == .serving }
    }

    private mutating func playLateConnectInResize(_ first: Int) {
        crash(first)
        run(seconds: 10) { $0.coordinator != first }
        guard let next = coordinator else { return }
        cutOff(Self.home)
        perform(.resize(to: 2, at: next, .restartingAll))
        // The bot's session is told to stop, but the bot does not hear it.
        run(seconds: 5)
        let former = SessionID(high: random.next(), low: random.next())
        deliver(.connect(former, instance: Shards.hash(bots[0].instance), cluster: 0), to: next)
    }

    private mutating func playTurnTakenBack(_ first: Int) {
        // The turns of these bots are 8 s apart.
        for bot in 1...2 {
            startBot(bot)
            run(seconds: 5) { $0.isRunning(bot) }
        }
        bots[2].isLeaving = true
        run(seconds: 5) { !$0.isRunning(2) }
        killBot(2)
        // The next renewal covers only the turn of bot 1. The coordinator does not learn that it was decided.
        poolChanges = .unheard
        let covered = record?.turns ?? 0
        run(seconds: 3) { ($0.record?.turns ?? 0) + 5_000 < covered }
        startBot(2)
        run(seconds: 0.9) { $0.isRunning(2) }
        crash(first)
        poolChanges = .decided
        startBot(3)
    }

    private mutating func playLiveResize(_ first: Int) {
        perform(.resize(to: 4, at: first, .live))
        run(seconds: 60) { $0.bots[0].next != nil }
        crash(first)
        run(seconds: 1)
        start(first)
    }

    // MARK: Steps

    private mutating func startOthers() {
        for bot in 1..<bots.count { startBot(bot) }
    }

    private mutating func cutOff(_ host: Int) { perform(.partition([host], isOneWay: false)) }

    /// Runs until bot 0 gets its next 204.
    private mutating func awaitRenewal() {
        let former = bots[0].promiseEnd
        run(seconds: 12) { $0.bots[0].promiseEnd != former }
    }

    /// Sends a question of bot 0 to a host once more.
    private mutating func deliver(_ question: ShardQuestion, to host: Int) {
        let message = ShardMessage.question(1, application, question)
        schedule(.message(from: hosts[Self.home].id, to: host, message.encoded), after: 0)
    }

    private func isCoordinator(_ host: Int) -> Bool {
        hosts[host].shards?.isCoordinator(of: application, at: hosts[host].clock.monotonic(at: time)) ?? false
    }

    private func isRunning(_ bot: Int) -> Bool {
        if case .running = bots[bot].state { true } else { false }
    }

    /// Whether no session holds the shard, according to its register.
    private func isFree(_ shard: Int) -> Bool {
        let block = registers[ShardRegisters.slots(shard / SlotBlock.shards, of: application)]
        return block.flatMap { SlotBlock(encoded: $0) }?.slots[shard % SlotBlock.shards].session == nil
    }
}
