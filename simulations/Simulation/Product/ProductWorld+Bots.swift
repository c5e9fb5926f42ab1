import GossipCore
import Membership
import Sharding

/// The requests of bots that wait for an answer.
typealias BotCalls = [RequestID: (bot: Int, life: Int, call: GatewayBot.Call, at: Double)]

extension ProductWorld {
    /// Starts a process that takes up to `shards` shards. It has a `GatewayBot` for each.
    /// - Parameter isCluster: whether it also registers as an Argus cluster.
    mutating func addProcess(
        at host: Int, shards: Int = 1, isNamed: Bool, wantsShortLease: Bool = false, isCluster: Bool = false,
        program: GatewayBot.Program.Kind? = nil
    ) {
        let (first, name) = (bots.count, "bot-\(bots.count)")
        let cluster = isCluster ? mesh.addBot(identity: name, fleet: "asia", home: host) : nil
        for place in 0..<shards {
            let instance = place == 0 ? name : "\(name)/\(place)"
            bots.append(
                GatewayBot(
                    host: host, instance: isNamed ? instance : nil, process: first..<first + shards,
                    cluster: cluster, wantsShortLease: wantsShortLease))
            bots[first + place].program = program.map {
                GatewayBot.Program(kind: $0, name: 0, startedAt: now)
            }
        }
        launch(first)
    }

    /// The bots of the same process, this one included.
    func process(of bot: Int) -> Range<Int> { bots[bot].process ?? bot..<bot + 1 }

    /// Ends a process without a word to its node, and starts it again at `time` unless it was killed.
    mutating func restartProcess(of bot: Int, at time: Double) {
        for other in process(of: bot) { bots[other].restart(at: time) }
        launch(bot)
        if let cluster = bots[bot].cluster { mesh.stopBot(cluster) }
    }

    mutating func runBots() {
        let answers = mesh.shardAnswers.sorted { $0.key.number < $1.key.number }
        let ofActions = operations.flatMap(\.questions)
        mesh.shardAnswers = mesh.shardAnswers.filter { ofActions.contains($0.key) }
        for (request, answer) in answers {
            guard let call = calls.removeValue(forKey: request), bots[call.bot].life == call.life else {
                continue
            }
            mesh.trace.record(.answered, at: mesh.time, host: bots[call.bot].host, number: request.number)
            sink?("\(now) bot \(call.bot) at host \(bots[call.bot].host), \(call.call): \(answer)")
            onAnswer(answer, to: call.call, sentAt: call.at, call.bot)
        }
        for bot in bots.indices where bots[bot].fault?.kind != .killed {
            act(bot)
            if let cluster = bots[bot].cluster, process(of: bot).last == bot { runCluster(cluster, of: bot) }
        }
    }

    /// The connections of a node's bots are reset when it ends.
    mutating func resetConnections(to host: Int) {
        for call in calls.values where bots[call.bot].host == host && bots[call.bot].life == call.life {
            bots[call.bot].due[call.call] = now + 1
        }
        calls = calls.filter { bots[$0.value.bot].host != host }
    }

    private mutating func runCluster(_ cluster: Int, of bot: Int) {
        mesh.startBot(cluster)
        mesh.bots[cluster].shards = bots[process(of: bot)].compactMap(\.run).map {
            DiscordShard(id: String($0.shard.number), isUp: $0.gateway == .connected, latencySeconds: nil)
        }
    }

    private mutating func ask(_ bot: Int, _ call: GatewayBot.Call, _ request: (Self) -> ShardRequest) {
        guard bots[bot].due[call] ?? 0 <= now else { return }
        guard mesh.hosts[bots[bot].host].isUp else { return bots[bot].due[call] = now + 1 }
        bots[bot].due[call] = now + (call == .identify ? 50 : 4)
        calls[mesh.send(request(self), to: bots[bot].host)] = (bot, bots[bot].life, call, now)
    }

    private mutating func act(_ bot: Int) {
        let fault = bots[bot].fault?.kind
        guard let run = bots[bot].run else {
            if isOutdatedSpare(bot) { restartProcess(of: bot, at: now + 2) }
            return ask(bot, .connect) { $0.connectRequest(of: bot) }
        }
        bots[bot].run?.hasLapsed = now >= run.endsAt
        let lapse = run.isShort ? ShortLease.lapse.seconds : 0
        if now >= min(run.stopsAt ?? .infinity, run.endsAt + lapse) {
            if let program = bots[bot].program, program.kind == .exec || run.leave == .restart {
                return endProgram(of: bot)
            }
            guard fault == .hangs else { return giveBack(bot) }
            // Only the end of the process ends a hang.
            for other in process(of: bot) {
                giveBack(other)
                bots[other].fault = nil
            }
            return
        }
        guard run.stopsAt == nil else { return }
        if run.gateway == .connected {
            if fault == .crashLoops, now > run.connectedAt + 1 { return restartProcess(of: bot, at: now + 1) }
            if let program = bots[bot].program, now >= run.connectedAt + (program.crashesAfter ?? .infinity) {
                note("crashes of new code", "bot \(bot)")
                lastFaultAt = now
                return endProgram(of: bot)
            }
            if let refusal = refusal(of: bot) { bots[bot].set(refusal) }
        }
        ask(bot, .beat) { .beat(Self.application, run.session, $0.bots[bot].report(at: $0.now)) }
        if run.gateway != .connected || run.preparesFor > 0, fault != .neverStarts,
            run.gateway.closeCode?.isBan != true
        {
            ask(bot, .identify) { _ in .identify(Self.application, run.session) }
        }
    }

    private func connectRequest(of bot: Int) -> ShardRequest {
        var abilities: BotAbilities = [.askForTurn, .standBy, bots[bot].hasFailed ? .lastResort : []]
        if bots[bot].wantsShortLease { abilities.insert(.shortLease) }
        let cluster = bots[bot].cluster.map { mesh.bots[$0].identity }
        let waiter = bots[bot].program.map { $0.name + UInt32(bot) } ?? 0
        return .connect(
            Self.application, instance: bots[bot].instance, cluster: cluster, can: abilities, waiter: waiter)
    }

    mutating func giveBack(_ bot: Int) {
        guard let run = bots[bot].run else { return }
        bots[bot].restart(at: now + (bots[bot].report(at: now).gateway == .connected ? 0 : 5))
        bots[bot].hasFailed = run.gateway != .connected
        mesh.send(.disconnect(Self.application, run.session), to: bots[bot].host)
    }

    private func refusal(of bot: Int) -> GatewayState? {
        if bannedHosts.contains(bots[bot].host) { return .disconnected(CloseCode(UInt64(CloseCode.banned))) }
        return closeCode != nil || bots[bot].fault?.kind == .refused ? .disconnected(closeCode) : nil
    }

    private mutating func onAnswer(
        _ answer: ShardAnswer, to call: GatewayBot.Call, sentAt: Double, _ bot: Int
    ) {
        bots[bot].due[call] = now + 2
        switch answer {
        case .connected(let session, let shard, let shards, let sleep, let promise, _, let isStandby):
            bots[bot].run = GatewayBot.Run(
                session: session, shard: ShardChecker.Shard(number: shard, count: shards),
                grantedAt: now, isShort: bots[bot].wantsShortLease && promise == ShortLease.promise,
                endsAt: sentAt + promise.seconds,
                switching: Switching(shards: isStandby ? 0 : UInt64(shards)),
                preparesFor: isStandby ? UInt64(shards) : 0)
            bots[bot].due[.identify] = now + sleep - 5
            if bots[bot].program?.kind == .exec { startProgram(of: bot) }
        case .renewed(let promise, let order, _, _):
            bots[bot].run?.endsAt = sentAt + promise.seconds
            if let order { bots[bot].follow(order, at: now) }
            let isCalm =
                order == nil && bots[bot].serves != nil && bots[bot].report(at: now).gateway == .connected
            bots[bot].due[.beat] = now + (isCalm ? (bots[bot].run?.isShort == true ? 2 : 5) : 1)
        case .permit: identify(bot)
        case .notFound, .noShards:
            if call == .connect, bots[bot].wantsShortLease { bots[bot].due[call] = now }
            guard call == .beat else { return }
            facts.count("bots told to stop")
            // A hung program ignores SIGTERM.
            let stopsAt = now + (bots[bot].fault?.kind == .hangs ? 5 : 0)
            bots[bot].run?.stopsAt = stopsAt
        case .unavailable(let seconds): bots[bot].due[call] = now + Double(seconds)
        case .done, .resize, .claimed, .inLine: break
        }
    }

    private mutating func identify(_ bot: Int) {
        guard var run = bots[bot].run, run.stopsAt == nil else { return }
        facts.count("identifies")
        checker.onIdentify(run.shard.number, buckets: buckets, at: now)
        if let refusal = refusal(of: bot) {
            bots[bot].due[.identify] = now + Double(1 + random.below(20))
            return bots[bot].set(refusal)
        }
        (run.switching.readyFor, run.preparesFor, run.connectedAt) = (run.preparesFor, 0, now)
        bots[bot].run = run
        bots[bot].set(.connected)
    }
}
