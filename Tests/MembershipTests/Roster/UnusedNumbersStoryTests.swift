import GossipCore
import Testing

@testable import Membership
@testable import Simulation

@Suite("Numbers that Argus no longer uses are passed over")
struct UnusedNumbersStoryTests {
    /// Asks until the answer is final.
    private func reserve(_ identity: String, after unused: String, at host: Int, _ world: inout World)
        -> Answer?
    {
        var registration = Registration(
            identity: identity, fleet: "asia", version: "", scrapeTarget: "", lease: nil)
        (registration.isReservation, registration.unused) = (true, UnusedNumbers(unused))
        for _ in 0..<30 {
            let secret = world.leaseSecret()
            let id = world.request(at: host) { .register($0, registration, secret: secret) }
            world.run(for: .seconds(1))
            if let answer = world.answers[id], answer != .register(.pending(lease: "")) { return answer }
        }
        return nil
    }

    @Test("They are used up once, also under loss and when the import is repeated at another node")
    func skips() {
        var world = World(3)
        world.lose(0.05)
        for host in [0, 1] {
            #expect(
                reserve("a", after: "1-99", at: host, &world)
                    == .register(.numbered(ClusterNumber(100), lease: "")))
            #expect(
                reserve("b", after: "101-119", at: host, &world)
                    == .register(.numbered(ClusterNumber(120), lease: "")))
        }
        let next = world.register(2, "c")
        world.run(for: .seconds(10))
        #expect(world.number(next) == 121)
        #expect(world.picture(2)?.fleets.flatMap(\.clusters).count == 3)
    }

    @Test("None is used up in a fleet whose numbers went to other clusters")
    func conflict() {
        var world = World(1)
        world.register(0, "first")
        world.run(for: .seconds(2))
        #expect(reserve("a", after: "1-99", at: 0, &world) == .register(.leasedToAnother))
        let next = world.register(0, "second")
        world.run(for: .seconds(2))
        #expect(world.number(next) == 2)
    }

    @Test(
        "A range has 1 to 1,000 numbers",
        arguments: ["", "5", "0-3", "4-3", "1-1001", "-1-5", "1-2-3", "a-b"])
    func badRange(text: String) { #expect(UnusedNumbers(text) == nil) }
}
