import GossipCore
import Membership
import Operations
import Sharding

/// A few real nodes in virtual time, whose network and disks never fail. It is a value: every input of the fuzzer gets a
/// copy of the same mesh, so it does the same each time.
struct Mesh {
    struct Member {
        var roster: Roster
        let key: SigningKey
        /// What its disk holds, if the mesh keeps disks.
        var disk = Disk()
        /// Whether its process ended, as the protocol asked for.
        var hasEnded = false
        /// The roster's next deadline. To ask the roster each time would copy it.
        fileprivate var wakesAt: Instant?

        var address: Address { roster.node.configuration.gossip }
    }

    /// A datagram that arrived.
    struct Arrival {
        var at: Instant
        var from: Int
        var to: Int
        var bytes: [UInt8]
    }

    private enum Event {
        case datagram([UInt8], from: Address, to: Address)
        case persisted(PersistToken, at: Int)
    }

    private(set) var members: [Member] = []
    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    private(set) var answers: [RequestID: Answer] = [:]
    /// What the nodes received since `records` was set.
    private(set) var arrivals: [Arrival] = []
    var records = false
    let settings: Settings
    let keyring: Keyring
    /// Events in the order of their times: each comes `delay` after its cause.
    private var events: [(at: Instant, event: Event)] = []
    private var requests: UInt64 = 0

    private static let delay = Instant.Span.milliseconds(1)

    /// Starts nodes that found the voters together. At most three of them vote.
    init(_ count: Int, settings: Settings) {
        self.settings = settings
        guard let key = GroupKey(bytes: [UInt8](repeating: 7, count: 32)) else {
            preconditionFailure("32 bytes are a key")
        }
        keyring = Keyring(keys: [key], label: Array("fuzzing".utf8))
        for index in 0..<count { members.append(member(index, voters: min(count, 3))) }
        let addresses = members.map(\.address)
        for index in members.indices {
            let others = addresses.filter { $0 != addresses[index] }
            handle(.gossip(.command(.seeds(others))), at: index)
        }
    }

    /// A node that was not started yet.
    /// - Parameter voters: how many nodes found the voters; 0 for one that joins others.
    func member(_ index: Int, voters: Int, restored: Restored = Restored()) -> Member {
        guard let key = SigningKey(seed: [UInt8](repeating: UInt8(index + 1), count: 32)) else {
            preconditionFailure("32 bytes are a seed")
        }
        let number = UInt64(index + 1)
        let configuration = Configuration(
            name: "node-\(index)", region: "region",
            gossip: Address(ipv4: 0x0A00_0001 + UInt32(index), port: 9_189), http: nil,
            // A restart needs another boot and a higher incarnation.
            boot: BootID(high: now.nanoseconds << 8 | number, low: number),
            incarnation: Incarnation(now.nanoseconds / 1_000_000_000),
            timing: .local, keyring: keyring, hasSeeds: voters != 1, seed: number,
            voting: VotingSettings(key: key, bootstrapExpect: voters, timing: .local))
        let roster = Roster(settings: settings, configuration: configuration, restored: restored, now: now)
        return Member(roster: roster, key: key)
    }

    /// The wall clock of all nodes.
    var wall: WallTime { WallTime(milliseconds: 1_795_251_492_238 + now.nanoseconds / 1_000_000) }

    /// Passes an input to a node, and carries out its outbox.
    mutating func handle(_ input: RosterInput, at index: Int) {
        guard !members[index].hasEnded else { return }
        var outbox = RosterOutbox()
        members[index].roster.handle(input, at: now, wall: wall, into: &outbox)
        members[index].wakesAt = Self.nextDeadline(of: &members[index].roster)
        let due = now + Self.delay
        let address = members[index].address
        for datagram in outbox.gossip.datagrams {
            let bytes = Array(outbox.gossip.bytes[datagram.range])
            events.append((due, .datagram(bytes, from: address, to: datagram.to)))
        }
        for request in outbox.gossip.persist {
            if records { members[index].disk.write(request.change) }
            if let token = request.token { events.append((due, .persisted(token, at: index))) }
        }
        for (request, answer) in outbox.answers { answers[request] = answer }
        for change in outbox.changes { carryOut(change, at: index) }
    }

    /// Does what the agent does when a node reports a change.
    private mutating func carryOut(_ change: Change, at index: Int) {
        switch change {
        case .keyring(let keyring): handle(.keyring(keyring), at: index)
        case .discordIsDue(let application):
            let info = GatewayInfo(
                recommendedShards: 8, buckets: 2, identifiesTotal: 1_000, identifiesLeft: 900,
                resetAt: wall, askedAt: wall)
            handle(.discord(application, info), at: index)
        case .left, .cloned(_, isLater: true): members[index].hasEnded = true
        default: break
        }
    }

    /// Passes a datagram to a node at once.
    mutating func deliver(_ datagram: [UInt8], from source: Address, to index: Int) {
        var bytes = datagram
        bytes.withUnsafeMutableBytes { handle(.gossip(.datagram($0, from: source)), at: index) }
    }

    mutating func run(for span: Instant.Span) {
        let end = now + span
        while let next = nextEvent, next.at <= end {
            if next.at > now { now = next.at }
            if let index = next.waking {
                // A node may set a deadline that has passed. Time goes on all the same.
                now = now + .init(nanoseconds: 1_000)
                handle(.gossip(.wake), at: index)
            } else {
                perform(events.removeFirst().event)
            }
        }
        now = max(now, end)
    }

    /// Exclusive access avoids a copy of the roster.
    @inline(never)
    private static func nextDeadline(of roster: inout Roster) -> Instant? { roster.nextDeadline }

    /// The time of the next event, and the node that it wakes, if any.
    private var nextEvent: (at: Instant, waking: Int?)? {
        var next: (at: Instant, waking: Int?)? = events.first.map { ($0.at, nil) }
        for index in members.indices where !members[index].hasEnded {
            guard let deadline = members[index].wakesAt else { continue }
            if next.map({ deadline < $0.at }) ?? true { next = (deadline, index) }
        }
        return next
    }

    private mutating func perform(_ event: Event) {
        switch event {
        case .persisted(let token, let index): handle(.gossip(.persisted(token)), at: index)
        case .datagram(let bytes, let source, let target):
            guard let index = members.firstIndex(where: { $0.address == target }) else { return }
            if records, let from = members.firstIndex(where: { $0.address == source }) {
                arrivals.append(Arrival(at: now, from: from, to: index, bytes: bytes))
            }
            deliver(bytes, from: source, to: index)
        }
    }
}

// What others do with the nodes.
extension Mesh {
    /// Passes a request to a node, and lets time pass until it has an answer.
    /// - Returns: nil if there is none after `limit`.
    mutating func ask(
        _ index: Int, atMost limit: Instant.Span = .seconds(10), _ make: (RequestID, [UInt8]) -> RosterInput
    ) -> Answer? {
        requests += 1
        let id = RequestID(requests)
        // These bytes stand for random ones. They are new for each request.
        let secret = (0..<LeaseSecret.byteCount).map {
            UInt8(truncatingIfNeeded: requests &* 37 &+ UInt64($0))
        }
        handle(make(id, secret), at: index)
        let end = now + limit
        while answers[id] == nil, now < end { run(for: .milliseconds(5)) }
        return answers.removeValue(forKey: id)
    }

    mutating func ask(_ index: Int, _ request: ShardRequest) -> ShardAnswer? {
        let wall = wall
        let answer = ask(index) { id, secret in
            .shard(
                id, request, fresh: SessionID(wall, random: Array(secret.prefix(SessionID.randomByteCount))))
        }
        if case .shard(let answer)? = answer { return answer }
        return nil
    }

    /// Ends a process without a goodbye.
    mutating func crash(_ index: Int) { members[index].hasEnded = true }

    /// Starts a node that has ended, with other contents of its disk.
    mutating func restart(_ index: Int, with restored: Restored) {
        members[index] = member(index, voters: 0, restored: restored)
        let others = members.map(\.address).filter { $0 != members[index].address }
        handle(.gossip(.command(.seeds(others))), at: index)
    }

    /// What the HTTP side of a node would show.
    mutating func assessment(_ index: Int) -> Assessment {
        var judge = Judge()
        return judge.assess(members[index].roster.picture(at: now, wall: wall))
    }

    /// Lets a new node ping this one, unless its process ended.
    mutating func checkAnswer(of index: Int) {
        let newcomer = members.count
        members.append(member(newcomer, voters: 0))
        // The group key may have changed.
        handle(.keyring(members[index].roster.node.configuration.keyring), at: newcomer)
        handle(.gossip(.command(.seeds([members[index].address]))), at: newcomer)
        run(for: .milliseconds(5))
        let isAnswered = members[newcomer].roster.node.member(members[index].key.id) != nil
        precondition(isAnswered || members[index].hasEnded, "the node does not answer a ping")
    }
}

/// What a node wrote to its disk.
struct Disk {
    private var entries: [EntryKey: Entry] = [:]
    private var members: [NodeID: MemberRecord] = [:]
    private var rows: [[UInt8]: [UInt8]] = [:]

    mutating func write(_ change: PersistRequest.Change) {
        switch change {
        case .entry(let entry): entries[entry.key] = entry
        case .removeEntry(let key): entries[key] = nil
        case .member(let record): members[record.id] = record
        case .removeMember(let id): members[id] = nil
        case .incarnation: break
        case .rows(let written): for row in written { rows[row.key] = row.value }
        case .startOver(let written):
            (entries, rows) = ([:], [:])
            write(.rows(written))
        }
    }

    /// Sorted, because the order of a dictionary differs from run to run.
    var restored: Restored {
        Restored(
            entries: entries.values.sorted { $0.key < $1.key },
            members: members.values.sorted { $0.id < $1.id },
            rows: rows.map { VotingRow(key: $0.key, value: $0.value) }
                .sorted { $0.key.lexicographicallyPrecedes($1.key) })
    }
}
