import GossipCore
import Membership

/// Years in the life of a mesh of four nodes, without the idle time (docs/reference/limits.md). A round stands for two weeks.
package struct LifeStudy {
    /// The state of one voter after a round.
    package struct Sample {
        package var round: Int
        package var voterSets: Int
        /// Without the voter sets.
        package var entries: Int
        package var members: Int
        package var registers: Int
        package var diskBytes: Int
    }

    package var rounds = 100
    // In each round.
    var identities = 1_000
    var voterChanges = 50
    var visitors = 200

    var world: World
    private var violations: [String] = []
    /// The clusters that live through all rounds, with their numbers.
    private var lasting: [String: UInt32] = [:]
    private var highest: UInt32 = 0

    /// - Parameter identitiesKept: nil for the real limit.
    package init(seed: UInt64, identitiesKept: Int? = nil) {
        var options = Options(seed: seed, hosts: 4)
        (options.checks, options.seeds, options.voting) = (false, 4, .lan)
        if let identitiesKept { options.settings.identitiesKept = identitiesKept }
        world = World(options: options)
    }

    /// - Returns: what went wrong.
    package mutating func perform(onRound: (Sample) -> Void) -> [String] {
        SignatureScheme.$current.withValue(.double) {
            world.startAll()
            world.run(for: .seconds(20))
            lasting = register((0..<10).map { "lasting-\($0)" })
            for round in 1...rounds where violations.isEmpty {
                for _ in 0..<voterChanges { handOver(voter) }
                for batch in 0..<10 {
                    _ = register((0..<identities / 10).map { "pod-\(round)-\(batch)-\($0)" })
                    world.run(for: .seconds(11))
                }
                visit()
                world.perform(.rotateKey)
                world.run(for: .seconds(45))
                for _ in 0..<2 { skipWeek() }
                if round % 10 == 0 || round == rounds { replace(round / 10 % 4) }
                onRound(sample(round))
                (world.answers, world.registrations) = ([:], [:])
            }
            return violations
        }
    }

    private var voter: Int { world.hosts.filter(\.voting.isVoter).min { $0.index < $1.index }?.index ?? 0 }

    private mutating func expect(_ what: String, within seconds: Int, _ condition: (World) -> Bool) {
        let end = Instant.Span(nanoseconds: Int64(world.time)) + .seconds(seconds)
        if !world.run(until: end, every: .milliseconds(100), while: { !condition($0) }) {
            violations.append("not true: \(what)")
        }
    }

    private mutating func handOver(_ host: Int) {
        expect("there are three voters", within: 90) { $0.hosts.count(where: \.voting.isVoter) == 3 }
        let request = world.request(at: host) { .prepareStop($0, isForGood: true) }
        expect("a vote is handed over", within: 20) { $0.answers[request] == .mayStop(true) }
        world.hosts[host].process?.roster.stay()
    }

    /// Registers new clusters, and checks that they get exactly the next numbers (INV-1, INV-2).
    private mutating func register(_ names: [String]) -> [String: UInt32] {
        var requests: [RequestID] = []
        for (place, name) in names.enumerated() {
            let registration = Registration(
                identity: name, fleet: "asia", version: "1", scrapeTarget: "", lease: nil)
            let secret = world.leaseSecret()
            requests.append(world.request(at: place % 4) { .register($0, registration, secret: secret) })
        }
        expect("registrations are answered", within: 10) { world in
            requests.allSatisfy { world.answers[$0] != nil }
        }
        let numbers = requests.map { request -> UInt32 in
            if case .register(.numbered(let number, _)) = world.answers[request] { number.value } else { 0 }
        }
        if !numbers.sorted().elementsEqual(highest + 1...highest + UInt32(names.count)) {
            violations.append("after number \(highest) came \(numbers.sorted().prefix(5))")
        }
        highest += UInt32(names.count)
        return Dictionary(uniqueKeysWithValues: zip(names, numbers))
    }

    /// Short-lived nodes. Each sends its record, notice and admission, and then leaves or falls silent.
    private mutating func visit() {
        let host = voter
        guard let node = world.hosts[host].node, let attestor = node.attestor else { return }
        let ticks = node.commonTime.milliseconds << 16
        for visitor in 0..<visitors {
            let key = World.key(from: &world.random)
            var record = node.own
            (record.id, record.name, record.state) = (key.id, "\(key.id)", visitor % 2 == 0 ? .alive : .left)
            record.gossip = World.address(100 + visitor, move: 0)
            record.sign(by: key)
            let (notice, admission) = (EntryKey.notice(of: key.id), Admission.entryKey(key.id))
            var plaintext = Forgery.bytes(of: key.id) + [0] + Forgery.member(record)
            plaintext += Forgery.entry(
                notice.space.rawValue, key: notice.bytes, ticks: ticks, by: key,
                payload: node.entry(.notice(of: node.own.id))?.payload ?? [])
            plaintext += Forgery.entry(
                admission.space.rawValue, key: admission.bytes, ticks: ticks, by: nil,
                payload: attestor.attest(admission, []))
            world.hostile = RawSealer(
                boot: BootID(high: key.id.high, low: key.id.low), keyring: node.configuration.keyring)
            world.inject(plaintext, into: host)
        }
    }

    private mutating func beat(at host: Int) {
        for name in lasting.keys.sorted() {
            world.request(at: host) { .heartbeat($0, HeartbeatBody(identity: name, lease: nil, digest: nil)) }
        }
    }

    private mutating func skipWeek() {
        for host in world.hosts.indices { world.hosts[host].clock.skip(.seconds(7 * 86_400)) }
        beat(at: 0)
        world.run(for: .seconds(30))
        expectEqualMaps()
    }

    private mutating func expectEqualMaps() {
        expect("the maps converge", within: 600) { Set($0.hosts.map(\.node?.fingerprint)).count == 1 }
    }

    /// A new node takes the place of a host, and must show the lasting clusters with their numbers.
    private mutating func replace(_ host: Int) {
        handOver(host)
        world.crash(host)
        world.perform(.loseIdentity(host))
        world.hosts[host].keyring = world.hosts[(host + 1) % 4].keyring
        world.start(host)
        expectEqualMaps()
        beat(at: (host + 1) % 4)
        world.run(for: .seconds(10))
        let living = world.picture(host)?.fleets.flatMap(\.clusters).filter(\.isUp) ?? []
        let shown = Dictionary(uniqueKeysWithValues: living.map { ($0.identity, $0.number?.value ?? 0) })
        if shown != lasting { violations.append("a new node shows \(shown)") }
    }

    private func sample(_ round: Int) -> Sample {
        let host = world.hosts[voter]
        let (disk, usage) = (host.disk.committed, host.node?.usage ?? (entries: 0, members: 0, registers: 0))
        let sets = Int(host.voting.epoch?.number ?? 0)
        var bytes = disk.rows.reduce(0) { $0 + $1.key.count + $1.value.count }
        for entry in disk.entries.values {
            bytes += entry.key.bytes.count + entry.payload.count + entry.proof.count + 24
        }
        for member in disk.members.values { bytes += Forgery.member(member).count }
        return Sample(
            round: round, voterSets: sets, entries: usage.entries - sets, members: usage.members,
            registers: usage.registers, diskBytes: bytes)
    }
}
