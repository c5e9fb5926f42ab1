import GossipCore
import TestTraits
import Testing

@testable import ShardRunner

@Suite("exec in virtual time")
struct RunnerTests {
    @Test(
        "A program runs for an hour on one lease, with a beat every 5 s, and its shard is given back when it ends",
        .slow
    )
    func ordinaryRun() {
        var stage = Stage()
        stage.life = (.seconds(3_600), 0)
        stage.run(seconds: 4_000)
        #expect(stage.exitCode == 0 && stage.starts.count == 1 && stage.promises.isEmpty)
        #expect((715...725).contains(stage.count(\.isBeat)))
    }

    @Test("A spare says so once, and runs within a second of a shard becoming free")
    func spare() {
        var stage = Stage()
        stage.free = []
        stage.run(seconds: 60)
        #expect(stage.lines == ["No shard is free. This program waits as a spare."])
        stage.free = [3]
        stage.run(seconds: 1)
        #expect(stage.program?.grants.map(\.shard) == [3])
    }

    @Test(
        "A silent node costs nothing for 45 s, and then the program ends before its lease",
        arguments: [true, false])
    func silentNode(obeysSigterm: Bool) {
        var stage = Stage()
        stage.obeysSigterm = obeysSigterm
        for round in 1...2 {
            stage.run(seconds: 20)
            stage.isNodeSilent = true
            stage.run(seconds: 45)
            #expect(stage.program != nil && stage.starts.count == round)
            stage.run(seconds: 15)
            #expect(stage.program == nil)
            stage.isNodeSilent = false
        }
    }

    @Test("A renewal that comes after the program was told to end does not revive the lease")
    func lateRenewal() {
        var stage = Stage()
        stage.obeysSigterm = false
        stage.run(seconds: 1)
        stage.latency = .seconds(52)
        stage.run(seconds: 10)
        stage.latency = .milliseconds(50)
        stage.run(seconds: 50)
        #expect(stage.program == nil || stage.starts.count == 2)
    }

    @Test(
        "A program that keeps failing waits twice as long each time, says so when it connects, and is given up"
    )
    func crashLoop() {
        var stage = Stage()
        stage.life = (.seconds(1), 3)
        stage.run(seconds: 1_000)
        let gaps = zip(stage.starts, stage.starts.dropFirst()).map {
            Int(($1.startedAt - $0.startedAt).seconds) - 1
        }
        #expect(gaps == [2, 4, 8, 16, 30, 30, 30, 30, 30])
        #expect(stage.exitCode == 3 && stage.promises.isEmpty)
        #expect(stage.count { $0 == .connect(place: 0, hasFailed: true) } == 9)
    }

    @Test(
        "After a crash every request says so, also while exec waits as a spare, until the program runs again")
    func crash() {
        var stage = Stage()
        stage.life = (.seconds(100), 139)
        stage.run { !$0.starts.isEmpty && $0.promises.isEmpty }
        #expect(stage.requestsAfterCrash == [.disconnect(session: stage.starts[0].grants[0].session)])
        let before = stage.requests.count - 1
        (stage.free, stage.life) = ([], nil)
        stage.run(seconds: 60)
        #expect(
            stage.requestsAfterCrash.count == stage.requests.count - before
                && stage.requestsAfterCrash.count > 50)
        stage.free = [0]
        stage.run { $0.program != nil }
        let told = stage.requestsAfterCrash.count
        stage.hand(.end)
        stage.run(seconds: 20)
        #expect(stage.exitCode == 143 && stage.requestsAfterCrash.count == told)
    }

    @Test("A program that is stopped for its shard has crashed only if it hung", arguments: [true, false])
    func stopped(hangs: Bool) {
        var stage = Stage()
        stage.run { $0.program != nil }
        stage.hand(.notification("READY=1\nWATCHDOG=1"))
        stage.run(seconds: hangs ? 30 : 0)
        stage.asksToLeave = true
        stage.run { $0.promises.isEmpty }
        #expect(stage.requestsAfterCrash.isEmpty == !hangs)
    }

    @Test("With --restart always, a program that ends with 0 starts again and again, ever more slowly")
    func restartsAlways() {
        var stage = Stage(restartsAlways: true)
        stage.life = (.seconds(1), 0)
        stage.run(seconds: 600)
        #expect(stage.exitCode == nil && (21...25).contains(stage.starts.count))
    }

    @Test("A program that fails after more than a minute is started again for ever")
    func rareFailures() {
        var stage = Stage()
        stage.life = (.seconds(61), 3)
        stage.run(seconds: 1_000)
        #expect(stage.exitCode == nil && stage.starts.count > 10)
    }

    @Test("After a pause of exec its turn to identify may be over, so it asks again")
    func pausedPermit() {
        var stage = Stage()
        stage.run { $0.count(\.isIdentify) == 1 }
        stage.pause(seconds: 5)
        stage.run { $0.program != nil }
        #expect(stage.count(\.isIdentify) == 2)
    }

    @Test("A program starts with fewer shards after 15 s, and is restarted once when a further one is free")
    func growing() {
        var stage = Stage(shardsMax: 2)
        stage.run(seconds: 14)
        #expect(stage.starts.isEmpty)
        stage.run(seconds: 10)
        stage.free = [1]
        stage.run(seconds: 120)
        #expect(stage.starts.map { $0.grants.map(\.shard) } == [[0], [0, 1]])
        #expect(stage.starts[0].grants[0].session == stage.starts[1].grants[0].session)
    }

    @Test("A shard that an operator wants back is returned only after the program has ended")
    func release() {
        var stage = Stage()
        stage.obeysSigterm = false
        stage.run(seconds: 10)
        stage.asksToLeave = true
        stage.run { $0.promises.isEmpty }
        #expect(stage.program == nil && stage.lines.contains("An operator has asked for shard 0 back."))
    }

    @Test("A planned stop keeps the lease for the whole stop timeout")
    func slowStop() {
        var stage = Stage()
        stage.obeysSigterm = false
        stage.run(seconds: 10)
        let beats = stage.count(\.isBeat)
        stage.hand(.end)
        stage.run(seconds: 29)
        #expect(stage.program?.isTerminated == true && stage.count(\.isBeat) >= beats + 5)
        stage.run(seconds: 2)
        #expect(stage.exitCode == 137 && stage.promises.isEmpty)
    }

    @Test("A grant that arrives after SIGTERM is given back, and no program starts")
    func signalDuringConnect() {
        var stage = Stage()
        stage.latency = .seconds(3)
        stage.run(seconds: 1)
        stage.hand(.end)
        stage.run(seconds: 30)
        #expect(stage.exitCode == 0 && stage.starts.isEmpty && stage.promises.isEmpty)
    }

    @Test("A close code reaches the node even if the program exits at once")
    func lastBeat() {
        var stage = Stage()
        stage.life = (.milliseconds(100), 0)
        stage.run { $0.program != nil }
        stage.hand(.notification("X_DISCONNECTED=4004"))
        stage.run(seconds: 5)
        let session = stage.starts[0].grants[0].session
        #expect(
            stage.requests.suffix(2).map(\.request) == [
                .beat(session: session, .disconnected(closeCode: 4_004), within: .seconds(2)),
                .disconnect(session: session),
            ])
    }

    @Test("A program that a passed-on signal ends is not started again")
    func hangup() {
        var stage = Stage()
        stage.life = (.seconds(5), 129)
        stage.run(seconds: 2)
        stage.hand(.signal(1))
        stage.run(seconds: 60)
        #expect(stage.signals == [1] && stage.exitCode == 129 && stage.starts.count == 1)
    }

    @Test(
        "Whatever goes wrong, the program runs only on promised shards, and SIGTERM leaves none held", .slow)
    func faults() {
        var starts = 0
        for seed in UInt64(1)...100 {
            var random = SeededGenerator(seed: seed)
            var stage = Stage(shardsMax: 1 + random.below(3))
            var unreleased = [1, 2, 3]
            for _ in 0..<20 {
                stage.isNodeSilent = random.below(4) == 0
                stage.asksToLeave = random.below(8) == 0
                stage.obeysSigterm = random.below(2) == 0
                stage.latency = .milliseconds([0, 50, 900, 3_900][random.below(4)])
                stage.life = random.below(4) == 0 ? (.seconds(random.below(90)), 1) : nil
                if random.below(6) == 0 { stage.pause(seconds: Double(random.below(70))) }
                if random.below(6) == 0, let shard = unreleased.popLast() { stage.free.append(shard) }
                stage.run(seconds: Double(random.below(400)) / 10)
            }
            (stage.isNodeSilent, stage.latency) = (false, .zero)
            stage.run(seconds: 70)
            stage.hand(.end)
            stage.run(seconds: 45)
            #expect(
                stage.exitCode != nil && stage.promises.values.allSatisfy { $0.until <= stage.now },
                "seed \(seed)")
            starts += stage.starts.count
        }
        #expect(starts > 200)
    }
}
