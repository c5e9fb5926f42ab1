import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("A step of a wall clock neither invents an outage nor erases the history", .slow)
struct HistoryClockTests {
    private static let hours: Int64 = 3 * 3_600_000
    private static let years: Int64 = 3_000 * 86_400_000

    /// All outages as a reader at a host gets them, whatever their times.
    private func outages(_ stage: inout OperationsStage, at host: Int) throws -> [PoolHistory.Outage] {
        let book = stage.read(at: host)
        let picture = try #require(stage.mesh.picture(host))
        return PoolHistory(
            OperationsStage.application, in: book, at: picture.historyTime(picture.generatedAt)
        )
        .outages
    }

    @Test(
        "at the coordinator",
        arguments: [(1, hours), (1, -hours), (2, years), (2, -years), (4, -hours), (4, years)])
    func coordinator(hosts: Int, step: Int64) throws {
        var stage = OperationsStage(hosts: hosts, bots: [0, 0])
        let coordinator = try #require(stage.world.coordinator)
        let known = Set(try outages(&stage, at: coordinator).map(\.record.id))
        let records = stage.world.operations[coordinator].historian.book.entries().map(\.record.id)
        stage.world.mesh.hosts[coordinator].clock.wallOffset += step
        stage.run(seconds: 30)
        #expect(try outages(&stage, at: coordinator).allSatisfy { known.contains($0.record.id) })
        stage.world.mesh.hosts[coordinator].clock.wallOffset -= step
        stage.run(seconds: 10)
        stage.world.bots[0].fault = (.refused, stage.world.now)
        stage.run(seconds: 10)
        for host in 0..<hosts {
            let new = try outages(&stage, at: host).filter { !known.contains($0.record.id) }
            #expect(new.map(\.record.what) == ["disconnected"] && new.first?.state == .ongoing)
            #expect(records.allSatisfy { stage.world.operations[host].historian.book[$0] != nil })
        }
    }

    @Test(
        "An outage keeps its true times while most clocks are right",
        arguments: [hours, -years])
    func outageAcrossStep(step: Int64) throws {
        var stage = OperationsStage(bots: [0, 0])
        let coordinator = try #require(stage.world.coordinator)
        let since = stage.wall
        stage.world.bots[0].fault = (.refused, stage.world.now)
        stage.run(seconds: 10)
        stage.world.mesh.hosts[coordinator].clock.wallOffset += step
        stage.run(seconds: 10)
        for host in [coordinator, (coordinator + 1) % 4] {
            let new = try outages(&stage, at: host).filter { $0.record.lastAt > since }
            #expect(new.map(\.state) == [.ongoing])
            #expect(new.allSatisfy { $0.record.start.distance(from: since).magnitude < 2_000 })
        }
    }

    @Test("A single host may start with a wrong clock, also twice", arguments: [years, -years])
    func wrongStart(step: Int64) {
        var stage = OperationsStage(hosts: 1, bots: [0, 0])
        let records = stage.world.operations[0].historian.book.entries().map(\.record.id)
        for offset in [step, 0, -step] {
            stage.crash(0)
            stage.world.mesh.hosts[0].clock.wallOffset += offset
            stage.start(0)
            stage.run(seconds: 10)
        }
        #expect(
            records.count > 3 && records.allSatisfy { stage.world.operations[0].historian.book[$0] != nil })
    }
}
