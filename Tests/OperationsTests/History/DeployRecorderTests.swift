import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Operations

@Suite("A deploy in the history")
struct DeployRecorderTests {
    @Test("A deploy and its clusters name the version")
    func versions() {
        var (stage, recorder) = (DeployStage(.done, generations: [2, 2]), DeployRecorder())
        stage.labels = ["v1", "v2"]
        #expect(recorder.versionChanges(in: stage.picture) == [])
        stage.labels[0] = "v2"
        #expect(
            recorder.versionChanges(in: stage.picture).map { $0.sentence(calling: "asia #1") } == [
                "asia #1 at tokyo now runs version v2"
            ])
        let order = RestartOrder(
            application: stage.pool.application, serial: DeployStage.start.milliseconds, state: .done)
        let news = FleetEvent.News.restart(stage.node, order, isNew: true)
        let records = MeshRecorder.records(of: news, at: DeployStage.start, own: stage.node)
        #expect(
            records.map { DeployRecorder.describe($0, of: news, in: stage.picture).sentence } == [
                "A deploy began, led by tokyo", "The deploy of version v2 finished",
            ])
    }

    @Test("The way back is told, even if no picture has shown the canary", arguments: [1, 2])
    func wayBack(lastSeen: Int) {
        var stage = DeployStage(.running, generations: [1, 1])
        stage.pool.holders[0].since = stage.pool.holders[0].since.shifted(by: 1)
        stage.fail(at: [20], .rejected, version: "v2")
        var records = MeshRecorder.failures(in: stage.picture)
        let former = DeployStage(.running, generations: [lastSeen, 1]).pool
        for case .shard(let shard, _) in PoolDifference(from: former, to: stage.pool).news {
            if let record = DeployRecorder.wayBack(shard, at: DeployStage.start) { records.append(record) }
        }
        #expect(
            records.map { $0.sentence(calling: "asia #1") } == [
                "The new process of asia #1 at tokyo was rejected, with version v2",
                "The old process at tokyo took asia #1 back",
            ])
        let summary = DeploySummary(of: stage.pool, since: DeployStage.start, in: stage.picture)
        #expect(summary?.version == "v2" && summary?.replaced == 0)
    }
}
