import GossipCore
import Membership
import ShardRunner
import Sharding

/// Drives the real `Host` of each host, in steps of 100 ms. It checks that no event has two handlers, and that no two programs lead.
extension ProductWorld {
    /// True time, which is also Discord's.
    var milliseconds: UInt64 { mesh.time / 1_000_000 }

    /// The guilds in which a message would get an answer now.
    var reachableGuilds: Set<Int> {
        Set(
            hosted.programs.filter { $1.isOpen(at: mesh.monotonic(at: $0.host)) }.flatMap {
                SimulatedDiscord.guilds(of: $1.served, count: $1.count)
            })
    }

    mutating func startExec(_ host: Int) {
        guard hosted.execs[host].host == nil else { return }
        hosted.execs[host].host = ShardRunner.Host(hosted.execs[host].settings, run: random.next())
        hosted.execs[host].wasServed = false
        guard hosted.execs[host].hasOneProcessor else { return }
        let reading = MachineReading(memory: 64 << 30, freeMemory: 64 << 30, processors: 1, idleSeconds: nil)
        hand(.machine(reading), to: host)
    }

    /// The guards end the programs, and the kernel closes the lifelines.
    mutating func killExec(_ host: Int) {
        hosted.execs[host].abandoned += hosted.execs[host].requests
        (hosted.execs[host].host, hosted.execs[host].requests, hosted.execs[host].waiting) = (nil, [], [])
        for (id, _) in hosted.execs[host].programs { endProgram((host, id)) }
        for id in hosted.execs[host].lifelines.keys.sorted() { cutLifelines((host, id)) }
    }

    mutating func cutPower(of host: Int) {
        killNode(host)
        killExec(host)
        (hosted.execs[host].isPoweredOff, hosted.execs[host].abandoned) = (true, [])
        hosted.execs[host].settings.boot? += 1
    }

    mutating func powerOn(_ host: Int) {
        (hosted.execs[host].isPoweredOff, hosted.execs[host].isStopping) = (false, false)
        if !mesh.hosts[host].isUp { startNode(host) }
        startExec(host)
    }

    mutating func endProgram(_ address: HostedBot.Address, code: Int32 = 137) {
        guard let program = hosted[address].take() else { return }
        if let argus = program.argus { mesh.stopBot(argus) }
        hand(.program(address.id, .exited(code)), to: address.host)
    }

    mutating func stepExecs() {
        mesh.run(for: .milliseconds(100))
        let events = hosted.discord.write(at: milliseconds)
        twin?.step(beside: hosted, at: mesh.time / 1_000_000)
        var leaders = 0
        for host in hosted.execs.indices {
            for event in exchange(&hosted.execs[host].waiting, with: []) { hand(event, to: host) }
            answerRequests(of: host)
            for id in hosted.execs[host].programs.map(\.id) { step((host, id), events) }
            if let due = hosted.execs[host].host?.nextTick, due <= mesh.monotonic(at: host),
                milliseconds >= hosted.execs[host].pausedUntil
            {
                let version = (hosted.execs[host].code ?? hosted.code).version
                if !version.isEmpty { hand(.installed(version: version), to: host) }
                hand(.tick, to: host)
            }
        }
        for host in hosted.execs.indices {
            leaders += hosted.execs[host].programs.count { $0.program.leads(at: mesh.monotonic(at: host)) }
        }
        if leaders > 1, !mesh.options.settings.shardTerms.runsWithoutMajority {
            checker.fail("INV-19: two programs lead", now)
        }
    }

    private mutating func step(_ address: HostedBot.Address, _ events: [GatedProgram.Event]) {
        guard var program = hosted[address] else { return }
        let (time, clock) = (milliseconds, mesh.monotonic(at: address.host))
        if let code = program.exit(at: time, clock: clock) {
            if code == 137 { facts.count("stops cut short") }
            return endProgram(address, code: code)
        }
        program.setUplink(
            isSilent: hosted.execs[address.host].isUplinkSilent, refused: hosted.refusedShards, at: time)
        if hosted.execs[address.host].hasOneProcessor, !program.hasSaidHello {
            let loading = hosted.execs[address.host].programs.count { !$0.program.hasSaidHello }
            program.code.startSpan? += 100 - 100 / UInt64(loading)
        }
        for event in events { program.receive(event) }
        let (messages, handled) = program.step(at: time, clock: clock)
        let marks =
            mesh.options.settings.shardTerms.asksWitness
            ? program.answer(handled, &hosted.discord, at: time) : []
        hosted[address] = program
        for (mark, guild) in marks {
            for host in hosted.execs.indices where host != address.host {
                for place in hosted.execs[host].programs.indices {
                    hosted.execs[host].programs[place].program.receive(mark, in: guild, at: time)
                }
            }
        }
        for event in handled where !hosted.discord.onHandled(event, at: time) {
            checker.fail("INV-19: an event of guild \(event.guild) from \(event.at) ms has two handlers", now)
        }
        if program.switchedAt != nil, !handled.isEmpty {
            facts.count("handled after the save", handled.count)
        }
        if messages.contains(.loading(guilds: 0)) { reach(.loaded, address) }
        if !messages.isEmpty { hand(.program(address.id, .messages(messages)), to: address.host) }
        for case .state(let shard?, .connected) in messages where !program.isStandby {
            for guild in SimulatedDiscord.guilds(of: [shard], count: program.count) {
                hosted.connectedAt[guild] = now
            }
        }
        for case .switched in messages {
            note("switches", program.identity)
            reach(.switched, address)
        }
    }

    private mutating func reach(_ step: HostedBot.Step, _ address: HostedBot.Address) {
        if hosted.ambush?.step == step { hosted.ambush.take()?.strike(&self, address) }
    }

    mutating func hand(_ event: ShardRunner.Host.Event, to host: Int) {
        guard hosted.execs[host].host != nil else { return }
        guard milliseconds >= hosted.execs[host].pausedUntil else {
            return hosted.execs[host].waiting.append(event)
        }
        let (time, clock) = (milliseconds, mesh.monotonic(at: host))
        if case .replies(let replies, _) = event {
            if replies.contains(where: { $0.answer == .done }) { hosted.execs[host].permittedAt = time }
            for case .renewed in replies.lazy.map(\.answer) { hosted.execs[host].wasServed = true }
        }
        let effects = hosted.execs[host].host?.handle(event, at: clock) ?? []
        for effect in effects {
            switch effect {
            case .ask(let call): post(.call(call), from: host)
            case .exchange(let exchange): post(.exchange(exchange), from: host)
            case .store(let bytes): hosted.execs[host].settings.holdings = bytes
            case .storeDeploy(let bytes): hosted.execs[host].settings.lastDeploy = bytes
            case .start(let id, let launch): start(launch, at: (host, id))
            case .terminate(let id):
                if let program = hosted[(host, id)], program.switchedAt != nil, program.busyUntil > time {
                    facts.count("handlers cut short")
                }
                hosted[(host, id)]?.terminate(at: time)
            case .allow(let id, let until): hosted[(host, id)]?.until = until
            case .tell(let id, .turn(let shard)): identify(shard, at: (host, id))
            case .tell(let id, let news): hosted[(host, id)]?.take(news, at: time)
            case .tie(let id, let offers):
                for session in offers.compactMap({ SessionID($0) }) {
                    hosted.execs[host].lifelines[id, default: [:]][session] = mesh.hosts[host].boots
                }
            case .cutLifelines(let id): cutLifelines((host, id))
            case .log(let severity, let text):
                if severity == .warning { hosted.warnings.append(text) }
                sink?("\(Double(time) / 1_000) exec \(host): \(text)")
            case .exit:
                killExec(host)
                if exchange(&hosted.execs[host].isRestarting, with: false) { startExec(host) }
            case .report, .signal, .status, .readLines: break
            }
        }
        for effect in effects {
            switch effect {
            case .start(let id, _): hand(.program(id, .started(canNotify: true)), to: host)
            case .tell(let id, .switchOver), .tell(let id, .close): reach(.asked, (host, id))
            case .readLines(let id): hand(.lastLines(id, ""), to: host)
            case .tell(let id, .standBy): reach(.recalled, (host, id))
            case .tell(let id, .restore): reach(.restoring, (host, id))
            case .tell(let id, .finish):
                note("switches in steps", hosted[(host, id)]?.identity ?? "")
                reach(.switched, (host, id))
            case .tell(let id, .begin): reach(.begun, (host, id))
            default: break
            }
        }
    }

    /// Hosts without a coordinator cannot agree on turns, and Discord refuses the second of two. Any other such pair is a fault.
    private mutating func identify(_ shard: Int, at address: HostedBot.Address) {
        let (time, bucket) = (milliseconds, shard % buckets)
        let wasServed = hosted.execs[address.host].permittedAt == time
        let terms = mesh.options.settings.shardTerms
        if let last = hosted.discord.identified.updateValue((time, address.host, wasServed), forKey: bucket),
            time - last.at < 5_000, last.host != address.host,
            !last.wasServed || !wasServed, terms.asksWitness || terms.runsWithoutMajority
        {
            note("identifies refused", "shard \(shard) at host \(address.host)")
            checker.identifiesMax -= 1
            hosted[address]?.onInvalidSession(of: shard, at: time)
            return
        }
        checker.onIdentify(shard, buckets: buckets, at: Double(time) / 1_000)
        hosted[address]?.take(.turn(shard: shard), at: time)
    }

    private mutating func start(_ launch: ShardRunner.Host.Launch, at address: HostedBot.Address) {
        var code = hosted.execs[address.host].code ?? hosted.code
        if let flaw = hosted.flaw, flaw.starts > 0, launch.grants.contains(where: { $0.shard == flaw.shard })
        {
            code = flaw.code
            hosted.flaw?.starts -= 1
        }
        var program = GatedProgram(launch, code, lag: UInt64(random.below(code.lagMax)), at: milliseconds)
        if hosted.usesArgus, let fleet = launch.fleet {
            program.argus = mesh.addBot(identity: program.identity, fleet: fleet, home: address.host)
        }
        hand(.launched(address.id, version: code.version, bot: 0), to: address.host)
        hosted.execs[address.host].programs.append((address.id, program))
        facts.count("starts")
        for shard in program.numbers { hosted.starts[shard, default: 0] += 1 }
    }

    private mutating func cutLifelines(_ address: HostedBot.Address) {
        let (host, lifelines) = (
            address.host, hosted.execs[address.host].lifelines.removeValue(forKey: address.id) ?? [:]
        )
        for session in lifelines.keys.sorted()
        where mesh.hosts[host].isUp && lifelines[session] == mesh.hosts[host].boots {
            mesh.send(.disconnect(Self.application, session), to: host)
        }
    }
}
