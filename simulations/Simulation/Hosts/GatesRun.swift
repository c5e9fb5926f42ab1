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
    /// How late Discord delivers an event at most. A list has to reach back twice as far, so it falls with the rate.
    private let disorderMax: Int
    /// The events without a time that have not happened a second time.
    private var originals: [(event: EventGate.Event, at: UInt64)] = []
    private var untimed: [Int] = []
    private let sink: ((String) -> Void)?

    static func run(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var run = GatesRun(seed: seed, sink: sink)
        var holders = [run.start(shard: 0, of: 1, isStandby: false)]
        for _ in 0..<3 { holders = run.replace(holders) }
        for comesBack in [true, false] { run.standAside(holders[0], comesBack: comesBack) }
        holders[0] = run.processes.count - 1
        for _ in 0..<2 { holders = run.deployBadVersion(holders) }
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
        disorderMax = [HandledList.lateSpan, HandledList.lateSpan, 1_000, 300][Int(seed % 4)]
    }

    /// - Returns: the processes that have the guilds afterwards, by shard.
    private mutating func replace(_ old: [Int]) -> [Int] {
        pass(random.below(70_000))
        for hasLease in random.below(3) == 0 ? [false, true] : [] {
            setLease(hasLease, of: old[0])
            pass(3_000)
        }
        let counts = ShardCounts(current: old.count + random.below(3), former: old.count)
        let (began, withAges) = (now, random.below(4) > 0)
        let new = (0..<counts.current).map { start(shard: $0, of: counts.current, isStandby: true) }
        pass(random.below(10_000))
        for id in new { arm(id) }
        pass(HandledList.lateSpan + random.below([3_000, 80_000][random.below(2)]))
        guard random.below(8) > 0 else {
            for id in old { processes[id].hasEnded = true }
            pass(2_000)
            for id in new { begin(id, from: 0) }
            for index in events.indices { events[index].mayBeLost = true }
            pass(HandledList.lateSpan)
            for (event, _) in originals { events[event.number].mayBeLost = true }
            return new
        }
        return end(old, or: new, hasSwitched: switchOver(old, to: new, began: began, withAges: withAges))
    }

    /// The old processes stay connected after the switch, and are called back.
    private mutating func deployBadVersion(_ old: [Int]) -> [Int] {
        let began = now
        let new = old.indices.map { start(shard: $0, of: old.count, isStandby: true) }
        for id in new { arm(id) }
        pass(HandledList.lateSpan)
        guard switchOver(old, to: new, began: began, withAges: true) else {
            return end(old, or: new, hasSwitched: false)
        }
        guard random.below(2) > 0 else {
            pass(random.below(8_000))
            crash(new, reserves: old)
            return old
        }
        pass(HandledList.lateSpan + random.below(5_000))
        for id in old {
            probe(id)
            standByAgain(id)
            arm(id)
        }
        repeatEvent(before: began)
        pass(HandledList.lateSpan)
        return end(new, or: old, hasSwitched: switchOver(new, to: old, began: began, withAges: true))
    }

    /// The events on their way may be lost, and so may those without a time in the next `lateSpan`.
    private mutating func crash(_ canaries: [Int], reserves: [Int]) {
        let unread = (canaries + reserves).flatMap { processes[$0].socket }
        let first = unread.map(\.event.number).min() ?? events.count
        for id in canaries { processes[id].hasEnded = true }
        pass(100 + random.below(1_000))
        for id in reserves {
            standByAgain(id)
            begin(id, from: 0)
        }
        for number in first..<events.count { events[number].mayBeLost = true }
        for _ in 0..<HandledList.lateSpan / 20 {
            for id in reserves { read(id, until: now) }
            pass(20)
        }
        for number in untimed where number >= first { events[number].mayBeLost = true }
    }

    /// - Parameter began: when the younger processes started.
    /// - Returns: false if the switch is aborted.
    private mutating func switchOver(_ old: [Int], to new: [Int], began: UInt64, withAges: Bool) -> Bool {
        let counts = ShardCounts(current: new.count, former: old.count)
        for id in old { close(id) }
        let facts = old.map { parts(of: $0, counts, withAges: withAges) }
        if withAges { repeatEvent(before: began) }
        pass(random.below(1_000))
        for (shard, parts) in facts.enumerated() {
            for part in parts {
                let page = [part.naming(shard)]
                processes[new[part.shard]].gate.restore(page, count: old.count, at: now)
                record(new[part.shard], "restore", #","shards":\#(old.count),"parts":\#(Self.json(page))"#)
            }
        }
        pass(random.below(2) * random.below(5_000))
        let isAborted = random.below(5) == 0
        for id in old {
            if isAborted { processes[id].gate.reopen() } else { processes[id].gate.finish() }
            record(id, isAborted ? "reopen" : "finish", #","wait":\#(processes[id].gate.lateWait)"#)
        }
        for id in new where !isAborted { begin(id, from: facts[0][0].from) }
        for id in new where isAborted {
            processes[id].gate.forgetParts()
            record(id, "forget")
        }
        if withAges { repeatEvent(before: began) }
        return !isAborted
    }

    /// Ends one side of a switch, and returns the other.
    private mutating func end(_ old: [Int], or new: [Int], hasSwitched: Bool) -> [Int] {
        pass(old.map { Int(processes[$0].gate.lateWait) }.reduce(1_000, max))
        for id in hasSwitched ? old : new {
            probe(id)
            processes[id].hasEnded = true
        }
        return hasSwitched ? new : old
    }

    /// Another process has the shard, for a while or for good. Only events without a time may be lost.
    private mutating func standAside(_ id: Int, comesBack: Bool) {
        let first = processes[id].socket.map(\.event.number).min() ?? events.count
        setLease(false, of: id)
        pass(1_000 + random.below(10_000))
        let (other, from) = (
            start(shard: processes[id].shard, of: processes[id].count, isStandby: false), now + 1
        )
        pass(random.below(10_000))
        if comesBack {
            processes[other].gate.skip(from: now + 1, until: nil, at: now)
            record(other, "skip", #","from":\#(now + 1)"#)
        }
        processes[id].gate.skip(from: from, until: comesBack ? now + 1 : nil, at: now)
        record(id, "skip", #","from":\#(from)"# + (comesBack ? #","until":\#(now + 1)"# : ""))
        let former = comesBack ? other : id
        processes[former].gate.finish()
        record(former, "finish", #","wait":\#(processes[former].gate.lateWait)"#)
        if comesBack { setLease(true, of: id) }
        for _ in 0..<HandledList.lateSpan / 20 {
            read(id, until: now + 20)
            pass(20)
        }
        probe(former)
        processes[former].hasEnded = true
        for number in untimed where number >= first { events[number].mayBeLost = true }
    }

    private mutating func setLease(_ hasLease: Bool, of id: Int) {
        processes[id].hasLease = hasLease
        record(id, "lease", #","has_lease":\#(hasLease)"#)
    }

    private mutating func arm(_ id: Int) {
        probe(id)
        processes[id].gate.isArmed = true
        record(id, "arm")
    }

    private mutating func standByAgain(_ id: Int) {
        processes[id].gate.standByAgain()
        record(id, "standby")
    }

    private mutating func close(_ id: Int) {
        probe(id)
        processes[id].gate.close(at: now)
        record(id, "close")
        pass(random.below(2) * random.below(5_000))
    }

    private mutating func parts(of id: Int, _ counts: ShardCounts, withAges: Bool) -> [HandledEvents] {
        let limit = HandledEvents.limit(counts)
        let parts = processes[id].gate.parts(
            for: counts.successors(of: processes[id].shard), count: counts.current, limit: limit,
            withAges: withAges, at: now)
        record(
            id, "parts",
            #","shards":\#(counts.current),"limit":\#(limit),"ages":\#(withAges),"parts":\#(Self.json(parts))"#
        )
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
        processes[processes.count - 1].gate.onIdentify(at: now)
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
    private mutating func probe(_ id: Int) {
        read(id, until: now)
        processes[id].gate.onCaughtUp(askedAt: now)
        record(id, "caught up")
    }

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
        let key = HandledList.keyMin + UInt32(events.count)
        let mark: EventGate.Event.Mark =
            kind == 0 ? .none : kind < 4 ? .time(now, key: key) : .key(key, subject: ~key)
        // Half of all events are in one guild.
        let event = EventGate.Event(
            number: events.count, guild: random.below(2) * random.below(24), mark: mark)
        if kind >= 4 { originals.append((event, now)) }
        send(event, mayBeLost: kind == 0)
    }

    /// A user does the same again as in the last event that each holder had read by then.
    private mutating func repeatEvent(before time: UInt64) {
        guard let place = originals.lastIndex(where: { Int($0.at) + HandledList.skewSpan < time }) else {
            return
        }
        var event = originals.remove(at: place).event
        event.number = events.count
        send(event, mayBeLost: false)
    }

    private mutating func send(_ event: EventGate.Event, mayBeLost: Bool) {
        events.append((0, mayBeLost))
        if case .key = event.mark { untimed.append(event.number) }
        for id in processes.indices
        where !processes[id].hasEnded && event.guild % processes[id].count == processes[id].shard {
            processes[id].socket.append((event, now + UInt64(random.below(disorderMax))))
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
                case .time(let time, let key): #","time":\#(time),"key":\#(key)"#
                case .key(let key, let subject): #","key":\#(key),"subject":\#(subject)"#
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
