import GossipCore
import Logging
import Synchronization
import Testing

@testable import GossipRuntime

/// Members of a mesh in virtual time, with disks, loss and partitions. The same seed gives the same run.
final class World {
    final class Warnings: Sendable {
        let lines = Mutex<[String]>([])
    }

    struct Handler: LogHandler {
        let warnings: Warnings
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { warnings.lines.withLock { $0.append("\(event.message)") } }
    }

    final class Member {
        let address: Address
        let key: SigningKey
        let groupKey: GroupKey
        /// Datagrams pass only within a side.
        var side = 0
        var clockDaysAhead = 0
        var isDiskHung = false
        fileprivate(set) var machine: MeshMachine?
        /// A member of 0.5.0 is a node without a collector.
        fileprivate var outdated: Node?
        fileprivate(set) var board: MeshBoard!
        var disk: [EntryKey: Entry] = [:]
        fileprivate var records: [NodeID: MemberRecord] = [:]
        fileprivate var incarnation = Incarnation(0)
        fileprivate var uncommitted: [PersistRequest] = []

        fileprivate init(_ address: Address, _ key: SigningKey, _ groupKey: GroupKey) {
            (self.address, self.key, self.groupKey) = (address, key, groupKey)
        }

        var node: Node! { machine?.node ?? outdated }

        var isRunning: Bool { machine != nil || outdated != nil }

        var values: [String: [UInt8]] { (outdated.map(MeshBoard.init) ?? board).values }

        func holds(_ key: String) -> Bool { node.entry(SharedValue(key: key, value: nil).entryKey) != nil }

        func crash() { (machine, outdated, uncommitted, isDiskHung) = (nil, nil, [], false) }

        fileprivate func commit() -> [PersistToken] {
            for request in uncommitted {
                switch request.change {
                case .entry(let entry): disk[entry.key] = entry
                case .removeEntry(let key): disk[key] = nil
                case .member(let record): records[record.id] = record
                case .removeMember(let id): records[id] = nil
                case .incarnation(let number): incarnation = number
                case .rows, .startOver: Issue.record("a Mesh has no voters")
                }
            }
            return exchange(&uncommitted, with: []).compactMap(\.token)
        }
    }

    var now = Instant.zero + .seconds(1)
    var limits = MapLimits(keysMax: 100, tombstonesMax: 8, sparePages: 2)
    var timing = Timing.lan
    var lossPercent = 0
    var random: SeededGenerator
    /// Called after each datagram and timer of a member.
    var check: (Member) -> Void = { _ in }
    private(set) var members: [Member] = []
    let warnings = Warnings()
    private var flying: [(from: Member, to: Address, bytes: [UInt8])] = []
    private var ticks = 0
    private var churned = 0

    init(seed: UInt64 = 1) { random = SeededGenerator(seed: seed) }

    @discardableResult
    func add(key: GroupKey? = GroupKey(bytes: Array(1...32)), isOutdated: Bool = false) throws -> Member {
        let seed = (0..<32).map { _ in UInt8(random.below(256)) }
        let address = Address(ipv4: 0x0A00_0001 + UInt32(members.count), port: 1)
        let member = try Member(address, #require(SigningKey(seed: seed)), #require(key))
        members.append(member)
        try start(member, isOutdated: isOutdated)
        return member
    }

    /// Starts a member from its disk. A running one crashes first.
    func start(_ member: Member, isOutdated: Bool = false) throws {
        member.crash()
        member.incarnation = member.incarnation.next
        let seeds = members.filter(\.isRunning).map(\.address)
        let plan = try MeshPlan(
            name: "\(member.address)", key: member.groupKey, bind: "\(member.address)",
            seeds: seeds.map(\.description), advertise: nil, stateDirectory: nil, timing: timing)
        let restored = Restored(
            entries: Array(member.disk.values),
            members: member.records.values.sorted { $0.id < $1.id })
        let identity = NodeIdentity(key: member.key, incarnation: member.incarnation, restored: restored)
        var configuration = try plan.configuration(identity, AddressChoice(member.address))
        (configuration.boot, configuration.seed) = (
            BootID(high: random.next(), low: random.next()), random.next()
        )
        if isOutdated { (configuration.region, configuration.reservedSpace) = ("", nil) }
        let node = Node(configuration: configuration, restored: restored, now: now)
        let handler = Handler(warnings: warnings)
        member.board = MeshBoard(node)
        if isOutdated {
            member.outdated = node
        } else {
            member.machine = MeshMachine(
                node, restored: restored, board: member.board, log: Logger(label: "test") { _ in handler },
                limits: limits,
                clock: { [unowned self, unowned member] in Moment(now: now, wall: wall(of: member)) },
                resolveSeeds: {})
        }
        handle(.command(.seeds(seeds)), at: member)
    }

    /// Ends all partitions, and tells the members of each other.
    func heal() {
        for member in members { member.side = 0 }
        for member in members {
            handle(.command(.seeds(members.filter(\.isRunning).map(\.address))), at: member)
        }
    }

    /// - Parameter value: nil to remove the key.
    func set(_ key: String, _ value: [UInt8]?, at member: Member) throws {
        let shared = SharedValue(key: key, value: value)
        let result = Mutex<Result<Void, MeshError>?>(nil)
        guard member.outdated == nil else {
            return handle(
                .command(.put(shared.entryKey, payload: shared.payload, token: PersistToken(1))), at: member)
        }
        read(.write(shared) { outcome in result.withLock { $0 = outcome } }, at: member)
        let outcome = result.withLock { $0 }
        if !member.isDiskHung { try #require(outcome).get() }
    }

    /// Sets and removes new keys.
    func churn(_ count: Int = 12, at member: Member) throws {
        for _ in 0..<count {
            churned += 1
            try set("churn \(churned)", [], at: member)
            tick()
            try set("churn \(churned)", nil, at: member)
        }
    }

    func run(seconds: Int) { for _ in 0..<seconds * 20 { tick() } }

    /// Runs until all running members have these values and equal maps.
    func settle(on values: [String: [UInt8]], sourceLocation: SourceLocation = #_sourceLocation) {
        let running = members.filter(\.isRunning)
        var areEqual: Bool { Set(running.map(\.node.fingerprint)).count == 1 }
        for _ in 0..<200 {
            run(seconds: 1)
            if areEqual, running.allSatisfy({ $0.values == values }) { break }
        }
        #expect(areEqual, sourceLocation: sourceLocation)
        for member in running { #expect(member.values == values, sourceLocation: sourceLocation) }
    }

    func read(_ letter: MeshMachine.Letter, at member: Member) {
        var outbox = Outbox()
        member.machine?.read(letter, into: &outbox)
        carryOut(outbox, of: member)
    }

    func handle(_ input: Input, at member: Member) {
        var outbox = Outbox()
        member.machine?.handle(input, into: &outbox)
        member.outdated?.handle(input, at: now, wall: wall(of: member), into: &outbox)
        carryOut(outbox, of: member)
        if member.isRunning { check(member) }
    }

    private func tick() {
        now = now + .milliseconds(50)
        ticks += 1
        for member in members {
            if ticks.isMultiple(of: 20) { commit(member) }
            if let due = member.machine?.nextDeadline ?? member.outdated?.nextDeadline, due <= now {
                handle(.wake, at: member)
            }
        }
        for var datagram in exchange(&flying, with: []).shuffled(using: &random) {
            let sender = datagram.from
            guard let receiver = members.first(where: { $0.address == datagram.to }),
                receiver.side == sender.side,
                random.below(100) >= lossPercent
            else { continue }
            datagram.bytes.withUnsafeMutableBytes {
                handle(.datagram($0, from: sender.address), at: receiver)
            }
        }
    }

    private func carryOut(_ outbox: Outbox, of member: Member) {
        flying += outbox.datagrams.map { (member, $0.to, Array(outbox.bytes[$0.range])) }
        member.uncommitted += outbox.persist
        if outbox.persist.contains(where: { $0.token != nil }) { commit(member) }
        if member.machine?.react() != nil { member.crash() }
    }

    private func commit(_ member: Member) {
        if !member.isDiskHung { for token in member.commit() { handle(.persisted(token), at: member) } }
    }

    private func wall(of member: Member) -> WallTime {
        WallTime(
            milliseconds: UInt64(20_000 + member.clockDaysAhead) * 86_400_000 + now.nanoseconds / 1_000_000)
    }
}
