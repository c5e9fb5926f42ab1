import GossipCore
import Membership
import TestTraits
import Testing

@testable import Simulation

@Suite("Traffic of an ordinary node", .slow)
struct CostTests {
    /// The bytes that a node sends in one second if it is not a voter, with headers. One bot at each node sends a
    /// heartbeat every 15 s.
    private func bytesPerSecond(hosts: Int) throws -> Double {
        var options = Options(seed: 3, hosts: hosts)
        options.checks = false
        options.signsForReal = false
        return try SignatureScheme.$current.withValue(.double) {
            var world = World(options: options)
            world.schedule(Scenario.starts(0..<hosts) + Scenario.bots(hosts, hosts: hosts, from: .seconds(5)))
            world.run(until: .seconds(60))
            let voters = try #require(world.hosts[0].process).roster.node.voting.voters
            #expect(voters.count == 5)
            func sent() -> Double {
                world.hosts.filter { !voters.contains($0.id) }.reduce(0) { sum, host in
                    let traffic = host.process?.roster.node.traffic ?? Traffic()
                    return sum + Double(traffic.sentBytes + 28 * traffic.sentDatagrams)
                }
            }
            let before = sent()
            world.run(until: .seconds(120))
            return (sent() - before) / 60 / Double(hosts - voters.count)
        }
    }

    @Test("The traffic of a node does not grow with the number of nodes and their bots")
    func constant() throws {
        let (few, many) = (try bytesPerSecond(hosts: 13), try bytesPerSecond(hosts: 60))
        #expect(abs(many - few) < few * 0.1, "\(Int(few)) and \(Int(many)) bytes a second")
        #expect(many < 500)
    }
}
