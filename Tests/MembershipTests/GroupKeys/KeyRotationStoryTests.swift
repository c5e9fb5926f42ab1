import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Simulation

@Suite("The group key of a running mesh is changed")
struct KeyRotationStoryTests {
    private let new = GroupKey(bytes: Array(repeating: 9, count: 32))

    /// A mesh in which the chosen voters vote.
    private func world(_ hosts: Int) -> World {
        var world = World(hosts)
        world.run(for: .seconds(5))
        return world
    }

    private func voter(_ world: World, except: Set<Int> = []) throws -> Int {
        try #require(world.hosts.first { $0.voting.isVoter && !except.contains($0.index) }).index
    }

    private func rotate(_ world: inout World, at host: Int, without names: [String] = []) throws -> RequestID
    {
        let new = try #require(new)
        return world.request(at: host) { .rotateKey($0, new, without: names) }
    }

    private func keys(_ world: World, _ host: Int) -> [KeyHint] {
        world.hosts[host].node?.configuration.keyring.keys.map(\.hint) ?? []
    }

    /// Whether these hosts have the new key and no other one.
    private func haveChanged(_ world: World, _ hosts: some Sequence<Int>) -> Bool {
        hosts.allSatisfy { keys(world, $0) == [new?.hint] }
    }

    @Test("All nodes have the new key within seconds, and no datagram is lost", .slow, arguments: [1, 5, 60])
    func rotation(hosts: Int) throws {
        var world = world(hosts)
        let request = try rotate(&world, at: try voter(world))
        #expect(world.run(atMost: .seconds(15)) { haveChanged($0, 0..<hosts) })
        #expect(world.answers[request] == .rotation(.begun(try #require(new).hint)))
        world.run(for: .seconds(10))
        #expect(world.facts.falseSuspicions == 0)
        for host in world.hosts { #expect(host.node?.traffic[.unknownKey] == 0) }
    }

    @Test("A node that does not vote is refused")
    func noVoter() throws {
        var world = world(9)
        let other = try #require(world.hosts.first { !$0.voting.isVoter }).index
        let request = try rotate(&world, at: other)
        world.run(for: .seconds(5))
        #expect(world.answers[request] == .rotation(.isNoVoter))
        #expect(!haveChanged(world, 0..<9))
    }

    @Test("Without a majority nothing changes, and the operator is told")
    func noMajority() throws {
        var world = world(5)
        let voter = try voter(world)
        world.cut([voter])
        let request = try rotate(&world, at: voter)
        world.run(for: .seconds(10))
        #expect(world.answers[request] == .rotation(.noDecision))
        // The voter keeps the new key: the others may decide on it yet.
        for host in 0..<5 { #expect(keys(world, host).first == world.keyring.sealing.hint) }
    }

    @Test("Nodes that were off, cut off or restarted meanwhile get the key when they are back", .slow)
    func away() throws {
        var world = world(9)
        let voter = try voter(world, except: [6, 7, 8])
        world.crash(8)
        world.cut([7])
        world.run(for: .seconds(20))
        _ = try rotate(&world, at: voter)
        world.run(for: .milliseconds(300))
        world.crash(6)
        world.run(for: .milliseconds(500))
        world.start(6)
        #expect(world.run(atMost: .seconds(30)) { haveChanged($0, 0..<7) })
        world.heal()
        world.start(8)
        #expect(world.run(atMost: .seconds(30)) { haveChanged($0, 0..<9) && $0.isConverged })
    }

    @Test("A node that was off during three changes gets the newest key")
    func threeChanges() throws {
        var world = world(5)
        world.crash(4)
        world.run(for: .seconds(20))
        for byte in 20...22 as ClosedRange<UInt8> {
            let key = try #require(GroupKey(bytes: Array(repeating: byte, count: 32)))
            let voter = try voter(world)
            world.request(at: voter) { .rotateKey($0, key, without: []) }
            #expect(
                world.run(atMost: .seconds(15)) { world in
                    (0..<4).allSatisfy { keys(world, $0) == [key.hint] }
                })
        }
        world.start(4)
        #expect(world.run(atMost: .seconds(30)) { $0.isConverged && keys($0, 4) == keys($0, 0) })
    }

    @Test("A node that is shut out hears nothing more, also under another name", .slow)
    func shutOut() throws {
        var world = world(7)
        let lost = 5
        let voter = try voter(world, except: [lost])
        _ = try rotate(&world, at: voter, without: [world.hosts[lost].name])
        let others = (0..<7).filter { $0 != lost }
        world.checkers.faulted()
        #expect(world.run(atMost: .seconds(15)) { haveChanged($0, others) })
        world.run(for: .seconds(60))
        for host in others {
            #expect(world.hosts[host].node?.member(world.hosts[lost].id)?.record.state == .dead)
        }
        #expect(world.hosts[lost].node?.isAlone == true)
        #expect(keys(world, lost) == [world.keyring.sealing.hint])
        // The thief starts anew, with the old key.
        world.crash(lost)
        world.perform(.loseIdentity(lost))
        world.start(lost)
        world.run(for: .seconds(60))
        #expect(world.hosts[lost].node?.isAlone == true)
        for host in others { #expect(world.hosts[host].node?.member(world.hosts[lost].id) == nil) }
    }

    @Test("Who was shut out stays out when the key changes again", .slow)
    func staysOut() throws {
        var world = world(5)
        let lost = 4
        world.checkers.faulted()
        _ = try rotate(&world, at: try voter(world, except: [lost]), without: [world.hosts[lost].name])
        #expect(world.run(atMost: .seconds(15)) { haveChanged($0, 0..<4) })
        let key = try #require(GroupKey(bytes: Array(repeating: 11, count: 32)))
        let next = try voter(world, except: [lost])
        world.request(at: next) { .rotateKey($0, key, without: []) }
        #expect(
            world.run(atMost: .seconds(15)) { world in (0..<4).allSatisfy { keys(world, $0) == [key.hint] } })
        world.run(for: .seconds(60))
        #expect(keys(world, lost) == [world.keyring.sealing.hint])
        #expect(world.hosts[lost].node?.isAlone == true)
    }

    @Test("Two operators at once: one change comes after the other")
    func twoOperators() throws {
        var world = world(5)
        let first = try voter(world)
        let second = try voter(world, except: [first])
        let one = try rotate(&world, at: first)
        let other = try #require(GroupKey(bytes: Array(repeating: 10, count: 32)))
        let two = world.request(at: second) { .rotateKey($0, other, without: []) }
        world.run(for: .seconds(20))
        let answers = [world.answers[one], world.answers[two]]
        #expect(answers.contains(.rotation(.begun(other.hint))))
        #expect(Set((0..<5).map { keys(world, $0) }).count == 1)
        #expect(keys(world, 0).count == 1)
    }
}
