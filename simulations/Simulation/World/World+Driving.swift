import GossipCore
import Membership
import Operations

/// Drives hosts step by step, as tests do. A plan (`schedule`) is for whole runs.
extension World {
    /// True time.
    var now: Instant { Instant(nanoseconds: time) }

    func monotonic(at host: Int) -> Instant { hosts[host].clock.monotonic(at: time) }
    func wall(at host: Int) -> WallTime { hosts[host].clock.wall(at: time) }

    mutating func run(for span: Instant.Span) { run(until: Instant.Span(nanoseconds: Int64(time)) + span) }

    /// Runs until the condition holds. It is checked once a millisecond.
    /// - Returns: whether it came true within `limit`.
    mutating func run(atMost limit: Instant.Span, until condition: (World) -> Bool) -> Bool {
        let end = time + UInt64(limit.nanoseconds)
        while !condition(self) {
            guard time < end else { return false }
            // Without an event, nothing changes.
            let next = max(time + 1_000_000, queue.nextTime ?? end)
            run(until: Instant.Span(nanoseconds: Int64(min(next, end))))
        }
        return true
    }

    /// Starts all hosts that do not run.
    mutating func startAll() { for host in hosts.indices { start(host) } }

    /// Cuts these hosts off from the others, in both directions. It ends the cut before.
    mutating func cut(_ group: Set<Int>) {
        let sides = hosts.indices.map { UInt8(group.contains($0) ? 1 : 0) }
        perform(.partition(sides: sides, blocked: [.init(from: 0, to: 1), .init(from: 1, to: 0)]))
    }

    mutating func heal() { perform(.heal) }

    /// Loses this share of all datagrams from now on.
    mutating func lose(_ share: Double) {
        var conditions = network.conditions
        conditions.loss = share
        perform(.conditions(conditions))
    }

    /// Whether all running hosts see each other as alive.
    var isComplete: Bool {
        let running = hosts.count(where: \.isUp)
        return tally.alivePairs == running * (running - 1)
    }

    /// Whether they also have the same map.
    var isConverged: Bool { isComplete && MapsConverge.difference(in: self) == nil }

    // MARK: Commands and requests

    mutating func command(_ command: Command, at host: Int) { input(.gossip(.command(command)), to: host) }

    /// Passes a client's request to a host. `answers` gets the answer.
    @discardableResult
    mutating func request(at host: Int, _ make: (RequestID) -> RosterInput) -> RequestID {
        requestCount += 1
        let id = RequestID(Self.firstRequest + requestCount)
        let input = make(id)
        if case .register(_, let registration, _) = input { registrations[id] = registration }
        self.input(input, to: host)
        return id
    }

    /// Bots have lower ones.
    static let firstRequest: UInt64 = 1 << 63

    /// Keeps the answer to a request that no bot of the plan made, and shows numbers to the checkers.
    mutating func keep(_ answer: Answer, to request: RequestID, from host: Int) {
        if answers.updateValue(answer, forKey: request) != nil {
            checkers.report("host \(host) answered a request twice", "requests", time)
        }
        guard let registration = registrations[request], case .register(let result) = answer else { return }
        let bot = Bot(identity: registration.identity, fleet: registration.fleet, home: host)
        switch result {
        case .numbered(let number, _): checkers.numbered(bot, number, by: host, at: time)
        case .pending: checkers.pending(bot)
        case .notDurable, .capReached, .leasedToAnother: break
        }
    }

    /// What the HTTP side of a host would show.
    func assessment(_ host: Int) -> Assessment? {
        guard let process = hosts[host].process else { return nil }
        let clock = hosts[host].clock
        let assessment = process.judge.assess(
            process.roster.picture(at: clock.monotonic(at: time), wall: clock.wall(at: time)))
        process.roster.keep(assessment.testimony)
        return assessment
    }

    func picture(_ host: Int) -> FleetPicture? { assessment(host)?.picture }
}
