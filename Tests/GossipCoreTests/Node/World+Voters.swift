import GossipCore
import Testing

@testable import Simulation

extension World {
    /// Hosts that do not run yet. A violated invariant fails the test.
    /// - Parameter expects: how many hosts found the voters together. If nil, the first one founds them alone.
    init(_ hosts: Int, expecting expects: Int? = nil, seed: UInt64 = 1) {
        var options = Options(seed: seed, hosts: hosts)
        options.expects = expects
        options.report = { Issue.record("\($0)") }
        self.init(options: options)
    }

    /// Hosts that were all started by one command: `--join` names the first three. The timing is a real one.
    static func joined(_ hosts: Int, seed: Int) -> World {
        var world = World(hosts, expecting: 0, seed: UInt64(seed))
        for host in 0..<hosts { world.hosts[host].seeds = Array(0..<min(3, hosts)) }
        world.options.voting = .lan
        return world
    }

    /// Otherwise the hosts take turns among three regions, and five voters may become three to outlive the loss of one.
    mutating func placeInOneRegion() {
        for host in hosts.indices { hosts[host].region = "asia" }
    }

    /// Running hosts that hold each other alive and have the same map.
    static func settled(_ hosts: Int) -> World {
        var world = World(hosts)
        world.startAll()
        #expect(world.run(atMost: .seconds(20)) { $0.isConverged })
        return world
    }

    /// Runs until all running hosts know the same set, with this many voters, and its voters vote.
    mutating func settle(voters count: Int, atMost limit: Instant.Span = .seconds(30)) {
        let isSettled = run(atMost: limit) { $0.isSettled(voters: count) }
        #expect(isSettled, "\(hosts.map(\.voting.voters.count)) voters")
    }

    func isSettled(voters count: Int) -> Bool {
        let running = hosts.filter(\.isUp)
        let voting = running.first?.voting ?? VotingStatus()
        return voting.voters.count == count
            && running.allSatisfy { host in
                host.voting.epoch == voting.epoch && host.voting.lineage == voting.lineage
                    && (host.voting.isVoter || !voting.voters.contains(host.id))
            }
    }

    /// Has a host propose a value for a register, which only an empty one takes.
    /// - Returns: the decided value, a second later.
    mutating func decide(_ name: String, _ value: String, at host: Int) -> String? {
        command(
            .decide(Self.register(name), .ifEmpty(Array(value.utf8)), within: .milliseconds(900)), at: host)
        run(for: .seconds(1))
        return decided(name, at: host)
    }

    /// The value of a register at a majority of the voters that a host knows.
    func decided(_ name: String, at host: Int) -> String? {
        let voters = hosts[host].voting.voters
        let copies = hosts.filter { voters.contains($0.id) }.compactMap {
            $0.node?.copy(of: Self.register(name))
        }
        let value = copies.first { copy in copies.count { $0 == copy } * 2 > voters.count }
        return value.map { String(decoding: $0, as: UTF8.self) }
    }

    static func register(_ name: String) -> RegisterKey {
        RegisterKey(space: 1, name: Array(name.utf8), index: 0)
    }
}
