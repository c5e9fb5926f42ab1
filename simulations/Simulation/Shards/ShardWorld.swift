import GossipCore
import Membership
import Sharding

/// Shards and their bots in virtual time: the real `Shards` of each host, on a test double of the voters' registers.
///
/// `+Hosts` does the agent's part, `+Bots` is the behaviour of bots, `+Registers` the test double, `+Faults` the
/// faults, and `+Stories` the stories.
struct ShardWorld {
    /// The settings. A change of `terms` affects hosts that start later.
    var options: ShardOptions
    var random: SeededGenerator
    var time: UInt64 { events.time }
    var hosts: [ShardHost] = []
    var bots: [ShardBot] = []
    var voters: [NodeID] = []
    var registers: [RegisterKey: [UInt8]] = [:]
    /// At `from * hosts + to`, whether messages are lost.
    var cuts: [Bool]
    var isHealed = false
    /// Delays of messages to some hosts, in milliseconds. Other hosts have the normal one.
    var slow: [Int: Range<Int>] = [:]
    /// Milliseconds by which changes of slots by a host are decided late. The host does not learn of them.
    var slotsAreLate: [Int: UInt64] = [:]
    var poolChanges = PoolChanges.decided
    var facts = ShardFacts()
    var checker: ShardChecker
    var requests: UInt64 = 0
    /// For each unanswered request, the bot and the host that it asked.
    var pendingRequests: [UInt64: (bot: Int, host: Int)] = [:]
    /// Receives the trace as lines of text.
    var sink: ((String) -> Void)?
    /// A digest of the times and the order of all events (INV-14).
    private(set) var digest: UInt64 = 0
    let application = ApplicationID(name: "simulated")
    private var events = EventQueue<ShardEvent>()

    init(options: ShardOptions) {
        self.options = options
        random = SeededGenerator(seed: options.seed)
        cuts = Array(repeating: false, count: options.hosts * options.hosts)
        checker = ShardChecker(buckets: options.buckets)
        for index in 0..<options.hosts {
            hosts.append(ShardHost(index: index, id: NodeID(high: 0, low: 0), clock: clock()))
            hosts[index].id = newID()
        }
        voters = hosts.prefix(options.voters).map(\.id).sorted()
        for index in 0..<options.bots {
            let instance = chance(3) ? nil : "bot-\(index)"
            bots.append(
                ShardBot(
                    clock: clock(), host: index % options.hosts, instance: instance, hasHook: chance(2),
                    disconnectsWhenStopped: chance(2),
                    target: index % options.hosts))
            bots[index].canSwitch = bots[index].hasHook && !chance(3)
        }
    }

    mutating func newID() -> NodeID { NodeID(high: random.next(), low: random.next()) }

    /// Returns true with a probability of 1 / `count`.
    mutating func chance(_ count: Int) -> Bool { random.below(count) == 0 }

    mutating func perMille(_ count: Int) -> Bool { count > 0 && random.below(1_000) < count }

    private mutating func clock() -> VirtualClock {
        let drift = Int64(random.below(Int(2 * options.driftPartsPerMillionMax + 1)))
        return VirtualClock(
            origin: UInt64(random.below(1_000_000)) * 1_000_000_000 + 1_000_000_000_000,
            driftPartsPerMillion: drift - options.driftPartsPerMillionMax)
    }

    mutating func schedule(_ event: ShardEvent, after nanoseconds: UInt64) {
        events.schedule(event, at: time + nanoseconds)
    }

    mutating func milliseconds(_ range: Range<Int>) -> UInt64 {
        UInt64(range.lowerBound + random.below(range.count)) * 1_000_000 + UInt64(random.below(1_000_000))
    }

    /// Runs for so many seconds, or until `isReached` returns true.
    mutating func run(seconds: Double, until isReached: (ShardWorld) -> Bool = { _ in false }) {
        run(until: time + UInt64(seconds * 1e9), isReached)
    }

    /// Runs until a true time, the first violation, or until `isReached` returns true.
    mutating func run(until end: UInt64, _ isReached: (ShardWorld) -> Bool = { _ in false }) {
        while let due = events.nextTime, due <= end, checker.violation == nil {
            if isReached(self) { return }
            guard let next = events.next(until: end) else { break }
            facts.count("events")
            // Even a run of hours has only a tenth of this.
            if facts.counts["events", default: 0] > 3_000_000 { checker.reportTooManyEvents(at: time) }
            digest = (digest ^ next.time ^ next.order << 40) &* 0x9E37_79B9_7F4A_7C15
            sink?("\(ShardChecker.text(time)) \(Self.text(next.event))")
            perform(next.event)
        }
        events.advance(to: end)
    }

    private static func text(_ event: ShardEvent) -> String {
        switch event {
        case .message(let sender, let host, let bytes):
            "\(sender.description.prefix(4)) to \(host): \(ShardMessage(encoded: bytes).map { "\($0)" } ?? "")"
        case .outcome(let host, _, _, .decided(let value?)):
            "outcome at \(host): \(SlotBlock(encoded: value).map { "\($0.term) \($0.slots.compactMap(\.session))" } ?? "")"
                + "\(PoolRecord(encoded: value).map { "\($0)" } ?? "")"
        default: "\(event)"
        }
    }

    private mutating func perform(_ event: ShardEvent) {
        switch event {
        case .wake(let host, let life): wake(host, life)
        case .message(let sender, let host, let bytes): handle(.message(from: sender, bytes), at: host)
        case .decision(let host, let life, let key, let change, let isTold):
            decide(host, life, key, change, isTold)
        case .outcome(let host, let life, let key, let outcome):
            if hosts[host].life == life { learn(key, outcome, at: host) }
        case .request(let host, let input, let life):
            if life == nil || life == hosts[host].life { handle(input, at: host) }
        case .response(let bot, let request, let answer, let isLate): answered(bot, request, answer, isLate)
        case .bot(let bot, let turn, let step): act(bot, turn, step)
        case .fault(let fault): perform(fault)
        case .output(let host, let life, let outbox):
            if hosts[host].life == life { carryOut(outbox, of: host, isLate: true) }
        }
    }
}
