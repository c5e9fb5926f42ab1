import GossipCore
import Sharding

/// INV-19 at the gates alone: a pool changes hands again and again, under traffic that each process gets late and in another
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
        var holders = [run.start(shard: 0, of: 1, isStandby: false)]
        for _ in 0..<3 { holders = run.replace(holders) }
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

    /// - Returns: the processes that have the guilds afterwards, by shard.
    private mutating func replace(_ old: [Int]) -> [Int] {
        pass(random.below(70_000))
        for hasLease in random.below(3) == 0 ? [false, true] : [] {
            processes[old[0]].hasLease = hasLease
            record(old[0], "lease", #","has_lease":\#(hasLease)"#)
            pass(3_000)
        }
        let counts = ShardCounts(current: old.count + random.below(3), former: old.count)
        let new = (0..<counts.current).map { start(shard: $0, of: counts.current, isStandby: true) }
        pass(random.below(10_000))
        for id in new {
            probe(id)
            processes[id].gate.isArmed = true
            record(id, "arm")
        }
        pass(1_000 + random.below([3_000, 80_000][random.below(2)]))
        guard random.below(8) > 0 else {
            for id in old { processes[id].hasEnded = true }
            pass(2_000)
            for id in new { begin(id, from: 0) }
            for index in events.indices { events[index].mayBeLost = true }
            return new
        }
        let facts = old.map { close($0, counts) }
        for (shard, parts) in facts.enumerated() {
            for part in parts {
                let page = [part.naming(shard)]
                processes[new[part.shard]].gate.restore(page, count: old.count)
                record(new[part.shard], "restore", #","shards":\#(old.count),"parts":\#(Self.json(page))"#)
            }
        }
        pass(random.below(2) * random.below(5_000))
        let isAborted = random.below(5) == 0
        for id in old {
            if isAborted { processes[id].gate.reopen() } else { processes[id].gate.finish() }
            record(id, isAborted ? "reopen" : "finish")
        }
        for id in new where !isAborted { begin(id, from: facts[0][0].from) }
        for id in new where isAborted {
            processes[id].gate.forgetParts()
            record(id, "forget")
        }
        pass(1_000)
        for id in isAborted ? new : old {
            probe(id)
            processes[id].hasEnded = true
        }
        return isAborted ? old : new
    }

    private mutating func close(_ id: Int, _ counts: ShardCounts) -> [HandledEvents] {
        probe(id)
        let limit = HandledEvents.limit(counts)
        let parts = processes[id].gate.close(
            for: counts.successors(of: processes[id].shard), count: counts.current, limit: limit, at: now)
        record(id, "close", #","shards":\#(counts.current),"limit":\#(limit),"parts":\#(Self.json(parts))"#)
        pass(random.below(2) * random.below(5_000))
        return parts
    }

    private static func json(_ parts: [HandledEvents]) -> String {
        let objects = parts.map {
            #"{"shard":\#($0.shard),"from":\#($0.from),"keys":\#($0.keys),"is_partial":\#($0.isPartial)}"#
        }
        return "[\(objects.joined(separator: ","))]"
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
