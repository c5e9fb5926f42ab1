import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Nodes go, in good order or all at once")
struct ShrinkingTests {
    private func stop(_ world: inout World, _ host: Int, isForGood: Bool) -> Answer? {
        if !isForGood { world.input(.drain, to: host) }
        let request = world.request(at: host) { .prepareStop($0, isForGood: isForGood) }
        _ = world.run(atMost: .seconds(90)) { $0.answers[request] != nil }
        return world.answers[request]
    }

    private func problems(_ world: World, _ host: Int) -> [Problem] {
        world.assessment(host)?.judgement.problems.filter { $0.severity > .notice } ?? []
    }

    @Test("Five nodes leave down to one, which still gives numbers", .slow, arguments: [5, 2_000])
    func leaving(commitMilliseconds: Int) {
        var world = World(5)
        world.run(for: .seconds(5))
        world.options.commitMilliseconds = commitMilliseconds...commitMilliseconds
        var tolerated: [Int?] = []
        for host in 0..<4 {
            tolerated.append(world.assessment(4)?.judgement.margin.hostsThatMayFail)
            #expect(stop(&world, host, isForGood: true) == .mayStop(true))
            world.perform(.leave(host))
            world.run(for: .seconds(3))
        }
        #expect(tolerated == [2, 1, 1, 0])
        world.register(4, "bot")
        world.run(for: .seconds(20))
        #expect(world.cluster(4, "bot")?.number?.value == 1)
        #expect(problems(world, 4) == [])
    }

    @Test("Two of three voters leave at the same moment", .slow, arguments: 1...10 as ClosedRange<UInt64>)
    func together(seed: UInt64) {
        var world = World(3, seed: seed)
        world.run(for: .seconds(5))
        let requests = [0, 1].map { world.request(at: $0) { .prepareStop($0, isForGood: true) } }
        for _ in 0..<1_000 {
            world.run(for: .milliseconds(10))
            for host in 0...1 where world.answers[requests[host]] == .mayStop(true) { world.crash(host) }
        }
        #expect(world.hosts.map(\.isUp) == [false, false, true])
        #expect(world.hosts[2].voting.isVoter && world.hosts[2].voting.voters.count == 1)
    }

    @Test("The only vote stays if the other node is drained, and the operator is told")
    func refused() throws {
        var world = World(2)
        let first = try #require(world.hosts.firstIndex { $0.voting.isVoter })
        #expect(stop(&world, first, isForGood: false) == .mayStop(true))
        #expect(stop(&world, 1 - first, isForGood: true) == .mayStop(false))
        #expect(stop(&world, 1 - first, isForGood: false) == .mayStop(false))
        #expect(problems(world, 1 - first).map(\.kind) == [.drained])
        world.crash(first)
        world.start(first)
        world.run(for: .seconds(3))
        #expect(stop(&world, 1 - first, isForGood: false) == .mayStop(true))
        #expect(problems(world, 1 - first) == [])
    }

    @Test("A drained voter of three keeps its vote, and a forgotten one loses it")
    func forgotten() {
        var world = World(3)
        world.run(for: .seconds(5))
        #expect(stop(&world, 2, isForGood: false) == .mayStop(true))
        world.crash(2)
        world.run(for: .seconds(30))
        #expect(world.hosts[0].voting.voters.count == 3)
        #expect(world.forget(0, "host-2") == .forget(.forgotten))
        world.run(for: .seconds(115))
        #expect(world.hosts[0].voting.voters.count == 3)
        world.run(for: .seconds(10))
        #expect(world.hosts[0].voting.voters.count == 1)
    }

    @Test("Missing voters keep their names when they are forgotten")
    func names() throws {
        var world = World(3)
        for host in 1...2 { world.crash(host) }
        world.run(for: .seconds(40))
        for host in 1...2 { #expect(world.forget(0, "host-\(host)") == .forget(.forgotten)) }
        let why = try #require(problems(world, 0).first { $0.kind == .noMajority }).why.plain
        #expect(
            why.split(separator: " ").filter { $0.hasPrefix("host-") }.sorted() == [
                "host-0", "host-1", "host-2",
            ])
    }

    @Test(
        "25 nodes that die together are one problem within 15 s", .slow, arguments: [3, 10, 25],
        1...5 as ClosedRange<UInt64>)
    func massDeath(survivors: Int, seed: UInt64) {
        var world = World(options: Options(seed: seed, hosts: survivors + 25))
        for host in survivors..<survivors + 25 { world.hosts[host].mayVote = false }
        world.startAll()
        world.run(for: .seconds(15))
        for host in survivors..<survivors + 25 { world.crash(host) }
        world.run(for: .seconds(15))
        for host in 0..<survivors {
            #expect(problems(world, host).map(\.what.plain) == ["25 nodes are dead"])
        }
        #expect(world.facts.falseDeaths == 0)
    }

    @Test("A remedy quotes names for the shell")
    func quoting() {
        #expect(
            Phrase.command("forget", ["a-1", "-x", "it's $(x)"])
                == #"member-agent forget -- a-1 -x 'it'\''s $(x)'"#)
    }
}
