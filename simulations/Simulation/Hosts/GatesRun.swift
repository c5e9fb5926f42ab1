import GossipCore
import Sharding

/// INV-19 at the gates alone: a shard changes hands again and again, under traffic that each process gets late and in another
/// order. Each line of its trace is a JSON object: a step of one gate, and the events that it has released.
struct GatesRun {
    private struct Process {
        var shard: Int
        var count: Int
        var gate: EventGate
        var hasLease = true
        /// Its event loop is blocked until then.
        var blockedUntil: UInt64 = 0
        var socket: [(event: EventGate.Event, arrival: UInt64)] = []
        var hasEnded = false
    }

    private var random: SeededGenerator
    private var now: UInt64 = 1_000
    private var processes: [Process] = []
    /// For each event, how often it was handled, and whether it may be lost.
    private var events: [(handlers: Int, mayBeLost: Bool)] = []
    /// Events in ten seconds.
    private let rate: Int
    private let sink: ((String) -> Void)?

    private static let skewMax = 300

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = GatesRun(seed: seed, sink: sink)
        var holder = run.start(shard: 0, of: 1, isStandby: false)
        for _ in 0..<3 { holder = run.replace(holder) }
        for id in run.processes.indices { run.read(id, until: .max) }
        var world = ProductWorld(seed: seed, hosts: 1, shards: 1)
        world.facts.count("events", run.events.count)
        if let wrong = run.events.firstIndex(where: { $0.handlers > 1 || $0.handlers == 0 && !$0.mayBeLost })
        {
            world.checker.fail(
                "INV-19: event \(wrong) has \(run.events[wrong].handlers) handlers", Double(run.now) / 1_000)
        }
        return world.outcome(seed: seed)
    }

    private init(seed: UInt64, sink: ((String) -> Void)?) {
        (random, rate, self.sink) = (SeededGenerator(seed: seed), [1, 10, 100, 400][Int(seed % 4)], sink)
    }

    /// - Returns: a process that has some of its guilds afterwards.
    private mutating func replace(_ old: Int) -> Int {
        pass(random.below(70_000))
        for hasLease in random.below(3) == 0 ? [false, true] : [] {
            processes[old].hasLease = hasLease
            record(old, "lease", #","has_lease":\#(hasLease)"#)
            pass(3_000)
        }
        let count = processes[old].count * (1 + random.below(2))
        let shards = stride(from: processes[old].shard, to: count, by: processes[old].count)
        let new = shards.map { start(shard: $0, of: count, isStandby: true) }
        pass(random.below(10_000))
        for id in new {
            probe(id)
            processes[id].gate.isArmed = true
            record(id, "arm")
        }
        pass(1_000 + random.below([3_000, 80_000][random.below(2)]))
        guard random.below(8) > 0 else {
            processes[old].hasEnded = true
            pass(2_000)
            for id in new { begin(id, from: 0) }
            for index in events.indices { events[index].mayBeLost = true }
            return new[0]
        }
        probe(old)
        let limit = HandledEvents.limit(standbys: new.count)
        let (facts, time) = processes[old].gate.close(for: shards, count: count, limit: limit, at: now)
        let parts = facts.map {
            #"{"shard":\#($0.shard),"from":\#(time),"keys":\#($0.keys),"is_partial":\#($0.isPartial)}"#
        }
        record(
            old, "close",
            #","shards":\#(count),"limit":\#(limit),"closed":[\#(parts.joined(separator: ","))]"#)
        pass(random.below(2) * random.below(5_000))
        for (id, part) in zip(new, facts) {
            processes[id].gate.restore(part)
            record(id, "restore", #","keys":\#(part.keys),"is_partial":\#(part.isPartial)"#)
        }
        pass(random.below(2) * random.below(5_000))
        guard random.below(5) > 0 else {
            for id in new { processes[id].hasEnded = true }
            processes[old].gate.reopen()
            record(old, "reopen")
            return old
        }
        processes[old].gate.finish()
        record(old, "finish")
        for id in new { begin(id, from: time) }
        pass(1_000)
        probe(old)
        processes[old].hasEnded = true
        return new[0]
    }

    private mutating func start(shard: Int, of count: Int, isStandby: Bool) -> Int {
        processes.append(Process(shard: shard, count: count, gate: EventGate(isStandby: isStandby)))
        record(
            processes.count - 1, "start", #","shard":\#(shard),"shards":\#(count),"is_standby":\#(isStandby)"#
        )
        return processes.count - 1
    }

    private mutating func begin(_ id: Int, from time: UInt64) {
        probe(id)
        processes[id].gate.begin(from: time, at: now)
        record(id, "begin", #","from":\#(time)"#)
    }

    /// The answer to a heartbeat follows all that Discord has sent on this connection.
    private mutating func probe(_ id: Int) { read(id, until: now) }

    private mutating func pass(_ milliseconds: Int) {
        for _ in 0..<milliseconds / 20 {
            now += 20
            if random.below(500) < rate { write() }
            for id in processes.indices where now >= processes[id].blockedUntil {
                read(id, until: now)
                if now.isMultiple(of: 10_000), processes[id].gate.isStandby, !processes[id].hasEnded {
                    record(id, "lease", #","has_lease":true"#)
                }
                if random.below(1_000) == 0 { processes[id].blockedUntil = now + UInt64(random.below(8_000)) }
            }
        }
    }

    private mutating func write() {
        let kind = random.below(8)
        let mark: EventGate.Event.Mark =
            kind == 0 ? .none : kind < 4 ? .time(now) : .key(UInt32(events.count) &* 2_654_435_761)
        // Half of all events are in one guild.
        let event = EventGate.Event(
            number: events.count, guild: random.below(2) * random.below(24), mark: mark)
        events.append((0, kind == 0))
        for id in processes.indices
        where !processes[id].hasEnded && event.guild % processes[id].count == processes[id].shard {
            processes[id].socket.append((event, now + UInt64(random.below(Self.skewMax))))
        }
    }

    private mutating func read(_ id: Int, until time: UInt64) {
        while !processes[id].hasEnded,
            let place = processes[id].socket.firstIndex(where: { $0.arrival <= time })
        {
            let event = processes[id].socket.remove(at: place).event
            processes[id].gate.receive(event, at: now)
            let mark =
                switch event.mark {
                case .time(let time): #","time":\#(time)"#
                case .key(let key): #","key":\#(key)"#
                case .none: ""
                }
            record(id, "event", #","number":\#(event.number),"guild":\#(event.guild)\#(mark)"#)
        }
    }

    private mutating func record(_ id: Int, _ step: String, _ fields: String = "") {
        let released = processes[id].gate.drain(hasLease: processes[id].hasLease, at: now)
        for (event, isOwn) in released where isOwn {
            if case .none = event.mark { continue }
            events[event.number].handlers += 1
        }
        let list = released.map { "[\($0.number),\($1)]" }.joined(separator: ",")
        sink?(#"{"at":\#(now),"gate":\#(id),"step":"\#(step)"\#(fields),"released":[\#(list)]}"#)
    }
}
