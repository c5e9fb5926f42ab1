@testable import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Simulation

@Suite("A state directory is copied")
struct CopyTests {
    /// Host 0 stops, its disk is copied to host 1, and both start.
    private static func run(hosts: Int, copyFirst: Bool, seed: UInt64) -> [Violation] {
        let starts = copyFirst ? [1, 0] : [0, 1]
        let steps =
            Scenario.starts(0..<1) + Scenario.starts(2..<hosts) + [
                Step(.seconds(10), .crash(0)), Step(.seconds(11), .copyState(from: 0, to: 1)),
                Step(.seconds(12), .start(starts[0])), Step(.seconds(20), .start(starts[1])),
            ]
        var run = Run(
            title: "copy", options: Scenario.options(seed, hosts), steps: steps, faultsEnd: .seconds(20),
            bound: .seconds(10))
        run.expectation = { world in
            let running = world.hosts.filter(\.isUp).map(\.index)
            return running == [starts[0]] + (2..<hosts) ? nil : "hosts \(running) run"
        }
        return run.perform().violations
    }

    @Test("Another member cannot end a node by posing as its copy")
    func forgedCopy() throws {
        var world = World(options: Scenario.options(1, 3))
        world.startAll()
        world.run(for: .seconds(10))
        let victim = try #require(world.hosts[1].node)
        // Everything in it is known to a member, but not the victim's key.
        let challenge = Forgery.littleEndian(victim.bootQuestion.challenge)
        let answer = challenge + [1] + [9, 9, 9, 9] + [UInt8](repeating: 0, count: 64)
        world.inject(Forgery.bytes(of: victim.own.id) + [0] + Forgery.record(21, answer), into: 1)
        world.run(for: .seconds(1))
        #expect(world.hosts[1].isUp)
    }

    /// Host 0 has run for eight seconds when host 1 starts with a copy of its state.
    private static func meet(seed: UInt64, _ prepare: (inout World) -> Void) -> World {
        var world = World(options: Scenario.options(seed, 4))
        for host in [0, 2, 3] { world.start(host) }
        world.run(for: .seconds(10))
        world.crash(0)
        world.perform(.copyState(from: 0, to: 1))
        world.start(0)
        world.run(for: .seconds(8))
        prepare(&world)
        world.start(1)
        world.run(for: .seconds(10))
        return world
    }

    @Test(
        "The one that was running survives, whatever the copy's clock says",
        arguments: [-3_600_000, 3_600_000])
    func wrongClock(milliseconds: Int64) {
        for seed in 1...3 as ClosedRange<UInt64> {
            let world = Self.meet(seed: seed) { $0.perform(.stepWall(1, milliseconds: milliseconds)) }
            #expect(world.hosts.filter(\.isUp).map(\.index) == [0, 2, 3])
        }
    }

    @Test("A copy that advertises the address of the original ends, and is named by its real address")
    func copiedAddress() {
        for seed in 1...3 as ClosedRange<UInt64> {
            let world = Self.meet(seed: seed) { world in
                world.hosts[1].advertised = world.hosts[0].address
                world.hosts[1].seeds = [2]
            }
            #expect(world.hosts.filter(\.isUp).map(\.index) == [0, 2, 3])
            #expect(world.picture(0)?.findings.clone == world.hosts[1].address)
        }
    }

    @Test("The uptime is the tail of the answer, and without it the start times decide")
    func uptime() throws {
        var answer = BootAnswer(challenge: 1, startedAt: WallTime(milliseconds: 5), bootTag: 1)
        let later = WallTime(milliseconds: 9)
        #expect(answer.isBefore(later, 2, uptime: 60_000))
        let former = answer.encoded()
        answer.uptime = .init(milliseconds: 10, signature: answer.signature)
        #expect(answer.encoded().starts(with: former))
        #expect(try BootAnswer(decoding: answer.encoded()) == answer)
        #expect(!answer.isBefore(later, 2, uptime: 60_000))
        #expect(answer.isBefore(later, 2, uptime: 500))
    }

    @Test("The one that started later ends, also where the node is the whole mesh", .slow, arguments: [2, 6])
    func laterEnds(hosts: Int) {
        for seed in 1...5 as ClosedRange<UInt64> {
            for copyFirst in [false, true] {
                let violations = Self.run(hosts: hosts, copyFirst: copyFirst, seed: seed)
                #expect(violations == [])
            }
        }
    }
}
