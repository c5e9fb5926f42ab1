package import GossipCore
import Membership
import Sharding

/// A mesh in virtual time: the real `Roster` and `Node` of each host on a virtual network, with virtual clocks and
/// disks. The options and the plan fix everything that happens.
package struct World {
    /// Changes concern hosts that start later.
    package internal(set) var options: Options
    /// True nanoseconds since the run began.
    package var time: UInt64 { queue.time }
    package internal(set) var facts = Facts()
    package internal(set) var trace = Trace()
    package var tally: Tally
    /// For each cluster, the true times in nanoseconds at which hosts learned of it, in order. Empty unless
    /// `watchesClusters` is set.
    package internal(set) var clusterNews: [String: [UInt64]] = [:]
    /// What hosts reported, if `keepsChanges` is set.
    var changes: [(host: Int, change: Change)] = []
    /// Answers to requests of tests.
    var answers: [RequestID: Answer] = [:]
    /// The registrations that tests requested.
    var registrations: [RequestID: Registration] = [:]
    var requestCount: UInt64 = 0
    /// Answers to requests about shards that a study has not read yet.
    var shardAnswers: [RequestID: ShardAnswer] = [:]
    /// The host whose processor time a study measures, and the time that it took.
    var timedHost: Int?
    var timedSpan = Duration.zero
    var checkers: Checkers
    var hosts: [Host] = []
    var hostOfID: [NodeID: Int] = [:]
    var network: Network
    var pool = DatagramPool()
    var queue = EventQueue<Event>()
    var plan: [Step] = []
    var bots: [Bot] = []
    /// Random numbers for boot ids, clocks, disks and bots. The network and the nodes have their own.
    var random: SeededGenerator
    /// Reused for all calls, to save allocations.
    var outbox = RosterOutbox()
    let keyring: Keyring
    /// The keyring of another mesh.
    let foreignKeyring: Keyring
    /// The hostile member, which holds the group key.
    var hostile: RawSealer
    let hostileKey: SigningKey

    package init(options: Options) {
        self.options = options
        tally = Tally(hosts: options.hosts)
        checkers = Checkers(options: options)
        random = SeededGenerator(seed: options.seed)
        network = Network(conditions: options.conditions, seed: random.next())
        if options.conditions.isFaulty { checkers.faulted() }
        let secret = Self.bytes(from: &random)
        guard let groupKey = GroupKey(bytes: secret), let other = GroupKey(bytes: secret.reversed()) else {
            preconditionFailure("32 bytes are a key")
        }
        keyring = Keyring(keys: [groupKey], label: Array("simulation".utf8))
        foreignKeyring = Keyring(keys: [other], label: Array("simulation".utf8))
        hostile = RawSealer(boot: BootID(high: random.next(), low: random.next()), keyring: keyring)
        hostileKey = Self.key(from: &random)
        for index in 0..<options.hosts {
            let key = Self.key(from: &random)
            let drift = options.driftPartsPerMillionMax
            let host = Host(
                index: index, key: key, name: "host-\(index)", address: Self.address(index, move: 0),
                region: "region-\(index % 3)", expects: options.expects,
                clock: VirtualClock(
                    origin: UInt64(random.below(1_000_000)) * 1_000_000_000,
                    driftPartsPerMillion: Int64(random.below(Int(2 * drift) + 1)) - drift))
            hosts.append(host)
            hostOfID[key.id] = index
        }
    }

    /// 32 random bytes.
    static func bytes(from random: inout SeededGenerator) -> [UInt8] {
        (0..<4).flatMap { _ in withUnsafeBytes(of: random.next().littleEndian) { Array($0) } }
    }

    static func key(from random: inout SeededGenerator) -> SigningKey {
        guard let key = SigningKey(seed: bytes(from: &random)) else {
            preconditionFailure("32 bytes are a seed")
        }
        return key
    }

    /// Adds steps to the plan. Steps with the same time happen in the given order.
    package mutating func schedule(_ steps: [Step]) {
        for step in steps {
            queue.schedule(.action(index: Int32(plan.count)), at: UInt64(step.at.nanoseconds))
            plan.append(step)
        }
    }

    /// Runs all events until `end`, the true time since the run began.
    package mutating func run(until end: Instant.Span) {
        let end = UInt64(end.nanoseconds)
        while let next = queue.next(until: end) {
            facts.events += 1
            handle(next.event)
        }
        queue.advance(to: end)
    }

    /// Runs until `end`, or until `condition` no longer holds. It is checked every `interval`.
    /// - Returns: whether the condition ended in time.
    package mutating func run(
        until end: Instant.Span, every interval: Instant.Span, while condition: (inout World) -> Bool
    ) -> Bool {
        while time < UInt64(end.nanoseconds) {
            if !condition(&self) { return true }
            let next = min(time + UInt64(interval.nanoseconds), UInt64(end.nanoseconds))
            run(until: Instant.Span(nanoseconds: Int64(next)))
        }
        return !condition(&self)
    }

    private mutating func handle(_ event: Event) {
        switch event {
        case .delivery(let slot): deliver(slot)
        case .wake(let host): wake(Int(host))
        case .commit(let host, let boot): endCommit(Int(host), boot: boot)
        case .resolved(let host, let boot): resolved(Int(host), boot: boot)
        case .resume(let host): resume(Int(host))
        case .bot(let index, let attempt): turn(ofBot: Int(index), attempt: attempt)
        case .action(let index): perform(plan[Int(index)].action)
        }
    }

    /// The address of a host: 10.0.0.1 for the first. A host that moves gets another port.
    static func address(_ index: Int, move: UInt16) -> Address {
        Address(ipv4: 0x0A00_0001 + UInt32(index), port: 9_189 + move)
    }

    /// The address of a host that shares the machine of another one.
    static func address(_ index: Int, onMachineOf other: Int) -> Address {
        Address(ipv4: address(other, move: 0).ipv4 ?? 0, port: firstSharedPort + UInt16(index))
    }

    private static let firstSharedPort: UInt16 = 20_000

    /// The host with this address, if there is one.
    func host(at address: Address) -> Int? {
        guard let ipv4 = address.ipv4, ipv4 > 0x0A00_0000 else { return nil }
        let isShared = address.port >= Self.firstSharedPort
        let index = isShared ? Int(address.port - Self.firstSharedPort) : Int(ipv4 - 0x0A00_0001)
        return index < hosts.count ? index : nil
    }
}
