import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import ShardRunner
@testable import Simulation

@Suite("Nodes say what the witness and the REST limit cost", .slow)
struct PriceTests {
    private func started(hosts: Int = 3, asksWitness: Bool = true) -> ProductWorld {
        var world = ProductWorld(seed: 1, hosts: hosts, shards: 3, buckets: 16, asksWitness: asksWitness)
        world.hosted.execs = (0..<hosts).map { SimulatedExec(name: "host-\($0)", shards: 1, fleet: "asia") }
        world.hosted.hasShortLeases = true
        world.run(seconds: 15)
        for host in 0..<hosts {
            world.hosted.execs[host].settings.restLimit = 50
            world.startExec(host)
        }
        world.rest(for: 15, within: 400)
        return world
    }

    /// Lets the programs of these hosts say a line, and waits.
    private func say(_ line: String, at hosts: Range<Int>, _ world: inout ProductWorld) throws {
        let message = try #require(ChannelMessage(line: line.utf8))
        for host in hosts {
            let reading = MachineReading(
                memory: 8 << 30, freeMemory: 7 << 30, processors: 4, idleSeconds: nil)
            world.hand(.machine(reading), to: host)
            for (id, _) in world.hosted.execs[host].programs {
                world.hand(.program(id, .messages([message])), to: host)
            }
        }
        world.run(seconds: 20)
    }

    private func problem(_ kind: Problem.Kind, at host: Int, _ world: ProductWorld) -> Problem? {
        world.operations[host].assessment?.judgement.problems.first { $0.kind == kind }
    }

    @Test(
        "A bot without the message intent gets a notice until its first interaction, if it could run twice",
        arguments: [
            (3, true, "false", true), (3, true, "true", false), (3, true, "null", false),
            (3, false, "false", false), (1, true, "false", false),
        ])
    func noSigns(hosts: Int, asksWitness: Bool, intent: String, isTold: Bool) throws {
        var world = started(hosts: hosts, asksWitness: asksWitness)
        try say(#"{"type":"figures","message_intent":\#(intent),"interactions":0}"#, at: 0..<hosts, &world)
        for host in 0..<hosts {
            #expect(problem(.noSigns, at: host, world)?.severity == (isTold ? .notice : nil))
        }
        try say(#"{"type":"figures","message_intent":\#(intent),"interactions":1}"#, at: 0..<1, &world)
        for host in 0..<hosts { #expect(problem(.noSigns, at: host, world) == nil) }
    }

    @Test(
        "The majority names the clusters of a lost host, also after they have moved",
        arguments: [true, false])
    func majority(asksWitness: Bool) throws {
        var world = started(asksWitness: asksWitness)
        let name = try cluster(at: 2, world)
        world.cutPower(of: 2)
        world.run(seconds: 90)
        for host in 0..<2 {
            let why = try #require(problem(.nodeDead, at: host, world)).why.plain
            #expect(why.contains("cut off, \(name) may run twice") == asksWitness)
            #expect(why.contains("jobs run only on this side") == asksWitness)
        }
    }

    @Test("A cut-off node names its own clusters, and says that the leader's jobs wait")
    func minority() throws {
        var world = started()
        let names = try (0..<3).map { try cluster(at: $0, world) }
        world.partition(sides: [0, 1, 2])
        world.run(seconds: 60)
        for (host, name) in names.enumerated() {
            let why = try #require(problem(.noMajority, at: host, world)).why.plain
            #expect(why.contains("majority, \(name) may run twice. The leader's jobs wait"))
        }
    }

    private func cluster(at host: Int, _ world: ProductWorld) throws -> String {
        let picture = try #require(world.operations[host].assessment?.picture)
        return try #require(picture.fleets.flatMap(\.clusters).first { $0.home == picture.status.own.id })
            .name
    }

    @Test("Every node warns while requests keep waiting")
    func restLimit() throws {
        var world = started()
        try say(#"{"type":"rest","demand":30}"#, at: 0..<3, &world)
        #expect(problem(.restLimit, at: 0, world) == nil)
        world.run(seconds: 25)
        for host in 0..<3 { #expect(problem(.restLimit, at: host, world)?.severity == .warning) }
        try say(#"{"type":"rest","demand":10}"#, at: 0..<3, &world)
        for host in 0..<3 { #expect(problem(.restLimit, at: host, world) == nil) }
    }
}
