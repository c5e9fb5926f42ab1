import Membership
import TestTraits
import Testing

@testable import GossipCore
@testable import Sharding
@testable import Simulation

/// Processes with several shards that ask for their turns as `exec` does.
@Suite("The start of a process with several shards", .slow)
struct ProcessStartTests {
    private static let application = ProductWorld.application

    private func ask(_ request: ShardRequest, in world: inout ProductWorld) -> ShardAnswer? {
        let id = world.mesh.send(request, to: 0)
        for _ in 0..<500 where world.mesh.shardAnswers[id] == nil { world.mesh.run(for: .milliseconds(100)) }
        return world.mesh.shardAnswers.removeValue(forKey: id)
    }

    private func connect(_ count: Int, in world: inout ProductWorld) -> [SessionID] {
        (0..<count).compactMap { _ in
            let answer = ask(.connect(Self.application, instance: nil, can: .askForTurn), in: &world)
            return if case .connected(let session, _, _, _, _, _, _) = answer { session } else { nil }
        }
    }

    private var starting: SessionReport {
        var report = SessionReport()
        (report.gateway, report.process) = (.starting, 7)
        return report
    }

    @Test("Five starts in a row are no crash loop, though each exchanges the turn of the whole process")
    func ordinaryStarts() {
        var world = ProductWorld(seed: 1, hosts: 1, shards: 4)
        world.mesh.run(for: .seconds(10))
        for _ in 0..<5 {
            let sessions = connect(4, in: &world)
            var whole = IdentifyTurn(others: Array(sessions.dropFirst()))
            whole.span = .seconds(25)
            _ = ask(.identify(Self.application, sessions[0], whole), in: &world)
            let begin = world.mesh.monotonic(at: 0)
            for session in sessions {
                var turn = IdentifyTurn()
                (turn.span, turn.isFirst) = (.seconds(1), session == sessions[0])
                _ = ask(.beat(Self.application, session, starting), in: &world)
                _ = ask(.identify(Self.application, session, turn), in: &world)
            }
            #expect(world.mesh.monotonic(at: 0) - begin < .seconds(21))
            for session in sessions { _ = ask(.disconnect(Self.application, session), in: &world) }
            world.mesh.run(for: .seconds(6))
        }
        #expect(world.mesh.picture(0)?.pools.first?.health.loops.isEmpty == true)
    }

    @Test("The time to start counts from the turn of the last shard, since a library may be ready only then")
    func longStart() {
        var world = ProductWorld(seed: 1, hosts: 1, shards: 28)
        world.mesh.run(for: .seconds(10))
        let sessions = connect(28, in: &world)
        var asking = Dictionary(uniqueKeysWithValues: sessions.map { ($0, RequestID?.none) })
        var (lastTurnAt, movedAt) = (0, Int?.none)
        for second in 0..<400 where movedAt == nil {
            for session in sessions where asking[session] != nil {
                let answer = asking[session]?.flatMap { world.mesh.shardAnswers.removeValue(forKey: $0) }
                if case .permit = answer {
                    (asking[session], lastTurnAt) = (nil, second)
                } else if answer != nil || asking[session] == .some(nil) {
                    asking[session] = world.mesh.send(.identify(Self.application, session), to: 0)
                }
            }
            _ = world.mesh.send(.connect(Self.application, instance: "spare"), to: 0)
            let beats = sessions.map { world.mesh.send(.beat(Self.application, $0, starting), to: 0) }
            world.mesh.run(for: .seconds(1))
            if beats.contains(where: { world.mesh.shardAnswers[$0] == .notFound }) { movedAt = second }
        }
        #expect(asking.isEmpty && lastTurnAt > 140)
        #expect(movedAt.map { (100...130).contains($0 - lastTurnAt) } == true)
    }
}
