import GossipCore
import Membership
import Operations

/// An operator who runs `doctor` at random nodes and times. Each answer goes to the `TruthChecker`.
struct Reader {
    private struct Visit {
        var host: Int
        var boot: Int32
        var beganAt: Double
        var look: RequestID
    }

    private var truth = TruthRecord()
    private var random: SeededGenerator
    private var visit: Visit?
    private var readAt: [Int: Double] = [:]
    /// When the next visit begins.
    var dueAt = Double.infinity
    /// The last answer that promised something: how many hosts and which regions may fail, and when.
    private(set) var promise: (hosts: Int, regions: [String], at: Double)?

    /// The voters at that time. If five have become three since, the promise is void.
    private(set) var promisedVoters: [Int] = []

    /// A node stops following the pools a minute after the last reader.
    private static let lapse = 65.0

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// Call it after each step.
    mutating func step(_ world: inout ProductWorld) {
        truth.observe(world)
        guard let visit else { return begin(&world) }
        guard world.mesh.hosts[visit.host].isUp, world.mesh.hosts[visit.host].boots == visit.boot else {
            return self.visit = nil
        }
        guard world.mesh.answers.removeValue(forKey: visit.look) != nil,
            let assessment = world.mesh.assessment(visit.host)
        else { return }
        let judgement = assessment.judgement
        if judgement.isPending {
            self.visit?.look = world.mesh.request(at: visit.host) { .look($0, nil) }
            // Its first look takes up to a second, and so does the last.
            guard world.now - visit.beganAt > TruthRecord.tolerance + 2.5 else { return }
            return world.checker.fail(
                "INV-17: host \(visit.host) does not know, and calls that no problem", world.now)
        }
        let checker = TruthChecker(world: world, truth: truth, reader: visit.host, assessment: assessment)
        let (violation, isCutOff) = (checker.violation, checker.isCutOff)
        let answer = ([judgement.headline] + judgement.problems.map(\.what)).map(\.plain).joined(
            separator: "; ")
        world.note("readings", "host \(visit.host): \(answer)")
        if !judgement.isHealthy {
            world.facts.count(isCutOff ? "readings that say cut off" : "readings with problems")
        }
        if let violation {
            world.checker.fail("INV-17: host \(visit.host): \(violation) [\(answer)]", world.now)
        }
        let margin = judgement.margin
        promisedVoters = world.voters
        promise = (margin.hostsThatMayFail, margin.regions.filter(\.mayFail).map(\.name), world.now)
        (self.visit, readAt[visit.host], dueAt) = (nil, world.now, world.now + Double(random.below(24)) / 2)
    }

    private mutating func begin(_ world: inout ProductWorld) {
        guard world.now >= dueAt else { return }
        let host = random.below(world.hosts.count)
        guard world.hosts[host].state == .up else { return }
        let pause = world.now - (readAt[host] ?? -.infinity)
        if !world.voters.contains(host) {
            // The first look is the hard case, so a node that does not vote is mostly left alone until it has lapsed.
            guard pause > Self.lapse ? random.below(3) == 0 : random.below(10) == 0 else { return dueAt += 2 }
            if pause > Self.lapse { world.facts.count("first looks") }
        }
        if pause >= 3_600 { world.facts.count("first readings in an hour") }
        visit = Visit(
            host: host, boot: world.mesh.hosts[host].boots, beganAt: world.now,
            look: world.mesh.request(at: host) { .look($0, nil) })
    }
}

extension ProductWorld {
    /// Tests the last promise that hosts may fail, by failing that many of the voters that really vote.
    /// - Returns: the hosts, which the caller starts again.
    mutating func testPromise() -> [Int] {
        // A margin describes the voters at the time of its answer: two of five may fail, but not two of a later three.
        guard let promise = reader?.promise, promise.hosts > 0, reader?.promisedVoters.count == voters.count,
            promise.at - lastChangeAt > TruthRecord.tolerance
        else {
            return []
        }
        let voting = hosts.indices.filter { hosts[$0].votes && hosts[$0].reachesMajority }
        let failing = Array(voting.shuffled(using: &random).prefix(promise.hosts))
        note("promises tested", "hosts \(failing)")
        for host in failing { crashHost(host) }
        if !findsCoordinator() {
            checker.fail("INV-17: \(promise.hosts) hosts may fail, but then nobody coordinates", now)
        }
        return failing
    }

    /// Runs for 20 s. Lost voters are replaced at about that time, which takes the coordinator away for a moment.
    /// - Returns: whether there was one in the last 5 s.
    mutating func findsCoordinator() -> Bool {
        var isFound = false
        run(seconds: 15)
        run(seconds: 5) {
            isFound = isFound || $0.coordinator != nil
            return false
        }
        return isFound
    }
}
