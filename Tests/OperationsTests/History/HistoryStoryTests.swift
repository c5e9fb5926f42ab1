import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("The history tells what happened", .slow)
struct HistoryStoryTests {
    @Test(
        "The outage of a dead host has its start, end and cause at every node", arguments: [false, true],
        1...3 as ClosedRange<UInt64>)
    func deadHost(isCoordinator: Bool, seed: UInt64) throws {
        var stage = OperationsStage(bots: [], seed: seed)
        let coordinator = try #require(stage.world.coordinator)
        let victim = isCoordinator ? coordinator : (coordinator + 1) % 4
        for host in [victim, (coordinator + 2) % 4, (coordinator + 3) % 4] {
            stage.world.bots.append(GatewayBot(host: host, instance: nil))
            stage.run(seconds: 15)
        }
        let since = stage.wall
        stage.crash(victim)
        stage.run(seconds: 100)
        stage.start(victim)
        stage.run(seconds: 10)
        let truth = try #require(stage.dark[0].last)
        for host in 0..<4 {
            let outages = stage.outages(at: host, since: since)
            let outage = try #require(outages.first)
            #expect(outages.count == 1 && outage.state == .over)
            #expect(
                outage.record.sentence == "Shard 0 of simulated was offline: node host-\(victim) was down")
            #expect(abs(Int64(outage.record.start.milliseconds) - Int64(truth.lowerBound)) <= 6_000)
            #expect(abs(Int64(outage.record.lastAt.milliseconds) - Int64(truth.upperBound)) <= 2_000)
            let events = stage.world.operations[host].historian.book.entries().map(\.record).filter {
                $0.kind == .node && $0.start > since
            }
            #expect(events.map(\.what).sorted() == ["dead", "started"])
        }
    }

    @Test("A restart of all nodes is recorded, also if they meet before any keeper has looked")
    func restartOfAll() {
        var stage = OperationsStage(bots: [])
        // The first start of this node came before any look, too.
        stage.crash(3)
        stage.start(3)
        stage.run(seconds: 10)
        let since = stage.wall
        for host in 0..<4 { stage.crash(host) }
        stage.run(seconds: 2)
        for host in 0..<4 { stage.start(host) }
        stage.world.mesh.run(for: .seconds(5))
        stage.run(seconds: 10)
        let starts = stage.read(at: 0).entries().map(\.record).filter {
            $0.what == "started" && $0.start > since
        }
        #expect(starts.map(\.node).sorted() == (0..<4).map { "host-\($0)" })
    }

    @Test("It survives the loss of any one node's disk, also of the only voter's", arguments: [2, 4])
    func lostDisk(hosts: Int) throws {
        var stage = OperationsStage(hosts: hosts, bots: [0, 1, 1])
        let since = stage.wall
        stage.world.bots[0].fault = (.refused, stage.world.now)
        stage.run(seconds: 60)
        stage.world.mesh.lose(0.2)
        for host in 0..<hosts {
            stage.world.operations[host].historian = Historian()
            stage.run(seconds: 20)
            #expect(stage.outages(at: host, since: since).first?.record.what == "disconnected")
        }
    }

    @Test(
        "Time in which all nodes were stopped is unknown, and so is a silence after which the same bot is back"
    )
    func unobserved() throws {
        var stage = OperationsStage(bots: [0, 1])
        let since = stage.wall
        for host in 0..<4 { stage.world.killNode(host) }
        stage.run(seconds: 30)
        for host in 0..<4 { stage.world.startNode(host) }
        stage.run(seconds: 30)
        let quiet = stage.wall
        stage.world.bots[0].due[.beat] = stage.world.now + 25
        stage.run(seconds: 40)
        #expect(stage.outages(at: 0, since: since).isEmpty)
        let history = PoolHistory(
            OperationsStage.application, in: stage.world.operations[0].historian.book, at: stage.wall)
        #expect(
            history.outages(withGapsOf: stage.world.operations[0].historian.book).allSatisfy {
                $0.record.lastAt <= since
            })
        let timeline = history.timeline(of: 0, in: since.milliseconds..<stage.wall.milliseconds)
        try #require(timeline.map(\.kind) == [.unknown, .unknown])
        #expect(
            (30_000...45_000).contains(timeline[0].time.count)
                && (25_000...31_000).contains(timeline[1].time.count))
        #expect(timeline[1].time.upperBound > quiet.milliseconds)
        var availability = Availability()
        availability.add(timeline, in: since.milliseconds..<stage.wall.milliseconds)
        #expect(availability.share == 1 && availability.unknown >= 55_000)
    }

    @Test("A power cut of all hosts is an outage of each shard", arguments: [30, 120])
    func powerCut(seconds: Int) {
        var stage = OperationsStage(bots: [0, 1])
        for host in 0..<4 { stage.crash(host) }
        stage.run(seconds: seconds)
        for host in 0..<4 { stage.start(host) }
        stage.run(seconds: 100)
        let book = stage.read(at: 0)
        let outages = PoolHistory(OperationsStage.application, in: book, at: stage.wall).outages(
            withGapsOf: book
        ).filter { $0.record.what == "no node" }
        #expect(outages.compactMap(\.record.shard).sorted() == [0, 1])
        #expect(outages.allSatisfy { $0.record.lastAt.age(of: $0.record.start) >= seconds * 1_000 })
    }

    @Test("An outage that outlasts its coordinator is one outage", arguments: 1...3 as ClosedRange<UInt64>)
    func takeover(seed: UInt64) throws {
        var stage = OperationsStage(bots: [], seed: seed)
        let coordinator = try #require(stage.world.coordinator)
        let other = (coordinator + 1) % 4
        stage.world.bots = (0..<2).map { GatewayBot(host: other, instance: "bot-\($0)") }
        stage.run(seconds: 30)
        let since = stage.wall
        stage.world.bots[0].fault = (.refused, stage.world.now)
        stage.run(seconds: 20)
        stage.crash(coordinator)
        stage.run(seconds: 40)
        let outages = stage.outages(at: other, since: since)
        #expect(outages.map(\.state) == [.ongoing] && outages.first?.record.what == "disconnected")
        #expect(outages.first.map { $0.record.start.age(of: since) < 2_000 } == true)
    }

    @Test("A live resize has no outage")
    func liveResize() {
        var stage = OperationsStage(bots: [0, 1, 2, 3])
        let since = stage.wall
        stage.world.resize(to: 4, .live)
        stage.run(seconds: 90)
        #expect(stage.outages(at: 0, since: since).map(\.record.sentence) == [])
        let events = stage.read(at: 0).entries().map(\.record).filter { $0.start > since }
        #expect(events.filter { $0.kind == .pool }.map(\.detail) == ["2 to 4", "4"])
        #expect(events.filter { $0.kind == .shard }.compactMap(\.shard).sorted() == [2, 3])
    }

    @Test("A node that is no keeper copies nothing until somebody reads there")
    func ordinaryNode() throws {
        var stage = OperationsStage(bots: [0, 1])
        let keepers = Historian.keepers(in: try #require(stage.mesh.picture(0)))
        let host = try #require(stage.mesh.hosts.firstIndex { !keepers.contains($0.key.id) })
        stage.world.operations[host].historian = Historian()
        stage.run(seconds: 30)
        #expect(keepers.count == 3 && stage.world.operations[host].historian.book.count == 0)
        #expect(stage.read(at: host).entries().count { $0.record.kind == .shard } == 2)
    }
}
