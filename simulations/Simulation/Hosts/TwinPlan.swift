import GossipCore

/// An installation, and the faults that strike it and its twin.
struct TwinPlan {
    struct Fault {
        enum Kind: CaseIterable {
            case crash, silentUplink, hostOff, hostCut, networkDown, nodeKilled, diskFull
            /// A command blocks the event loop.
            case block
            /// Discord refuses the connections of one shard.
            case refusedShard
            /// The code on all disks fails before its login.
            case brokenCode
        }

        var kind: Kind
        /// From the first fault.
        var delay = 0
        var seconds: Int
        /// It strikes this shard, its process, or the host of that.
        var shard = 0
    }

    var hosts = 3
    var shards: Int
    var shardsEach = 1
    var buckets = 1
    var startSeconds = 2
    var stopSeconds = 60
    var hasShortLeases = true
    var asksWitness = false
    var answers = GatedProgram.Answers.messages
    var rounds = 2
    var faults: [Fault]
    /// How many messages of a guild may never get an answer; nil for any number.
    var lostMax: Int?
    /// For how many seconds a shard may be dark, where Rollcall has to beat the twin.
    var darkMax = Int.max
    var identifiesMax = 1_000
    /// Whether the hosts lack room for a standby, and only another one has room for single shards.
    var isCrowded = false

    /// The situations of docs/concepts/repairs.md.
    static let repairs = [
        TwinPlan(shards: 16, shardsEach: 16, faults: [Fault(kind: .hostCut, seconds: 25)], lostMax: 3),
        TwinPlan(shards: 3, startSeconds: 45, faults: [Fault(kind: .hostCut, seconds: 25)], lostMax: 0),
        TwinPlan(
            hosts: 1, shards: 8, shardsEach: 8, faults: [Fault(kind: .refusedShard, seconds: 100, shard: 1)]),
        TwinPlan(hosts: 1, shards: 1, startSeconds: 130, faults: [Fault(kind: .crash, seconds: 0)]),
        TwinPlan(hosts: 1, shards: 1, faults: [Fault(kind: .block, seconds: 35)], lostMax: 0),
        TwinPlan(
            hosts: 2, shards: 2, hasShortLeases: false, faults: [Fault(kind: .block, seconds: 80)],
            lostMax: 0, darkMax: 40
        ),
        TwinPlan(
            hosts: 1, shards: 16, shardsEach: 16, faults: [Fault(kind: .block, seconds: 50)], lostMax: 3),
        TwinPlan(shards: 3, faults: [Fault(kind: .hostCut, seconds: 35)], lostMax: 3),
        TwinPlan(hosts: 2, shards: 16, shardsEach: 16, faults: [Fault(kind: .silentUplink, seconds: 60)]),
        TwinPlan(
            shards: 3, faults: [Fault(kind: .brokenCode, seconds: 120), Fault(kind: .hostCut, seconds: 30)],
            lostMax: 0),
        TwinPlan(
            hosts: 1, shards: 2, shardsEach: 2, rounds: 1,
            faults: [Fault(kind: .refusedShard, seconds: 1_800)], identifiesMax: 16),
        TwinPlan(
            hosts: 2, shards: 8, shardsEach: 8, faults: [Fault(kind: .refusedShard, seconds: 60)],
            isCrowded: true),
        TwinPlan(
            hosts: 2, shards: 4, shardsEach: 2, buckets: 16, rounds: 1,
            faults: [
                Fault(kind: .hostOff, seconds: 17, shard: 3),
                Fault(kind: .silentUplink, delay: 6, seconds: 86),
                Fault(kind: .diskFull, seconds: 5, shard: 3),
            ]),
        TwinPlan(
            hosts: 1, shards: 1,
            faults: [Fault(kind: .crash, seconds: 0), Fault(kind: .diskFull, seconds: 53)], darkMax: 15),
        TwinPlan(
            hosts: 1, shards: 1, asksWitness: true,
            faults: [Fault(kind: .hostOff, seconds: 35), Fault(kind: .diskFull, delay: 29, seconds: 60)],
            darkMax: 60),
        TwinPlan(
            hosts: 2, shards: 32, shardsEach: 16, startSeconds: 8, asksWitness: true, rounds: 1,
            faults: [
                Fault(kind: .block, seconds: 56, shard: 31),
                Fault(kind: .networkDown, delay: 46, seconds: 100),
            ]),
    ]

    /// One to three overlapping faults of 5 s to 10 min.
    static func draw(seed: UInt64) -> TwinPlan {
        var random = SeededGenerator(seed: ~seed)
        func draw(_ choices: Int...) -> Int { choices[random.below(choices.count)] }
        let each = draw(1, 1, 2, 4, 8, 16)
        var plan = TwinPlan(
            hosts: draw(1, 2, 3, 3), shards: each * (each > 4 ? draw(1, 1, 2) : draw(1, 2, 3)),
            shardsEach: each,
            buckets: draw(1, 16), startSeconds: 1 + random.below(draw(3, 10, 45, 150)),
            stopSeconds: draw(0, 2, 60),
            hasShortLeases: draw(0, 1, 1) == 1, asksWitness: draw(0, 1) == 1, rounds: draw(1, 1, 1, 1, 2),
            faults: [])
        var delay = 0
        for _ in 0...random.below(3) {
            let seconds = 5 + random.below(draw(20, 35, 35, 60, 60, 120, draw(120, 596)))
            let kind = Fault.Kind.allCases[random.below(Fault.Kind.allCases.count)]
            plan.faults.append(
                Fault(kind: kind, delay: delay, seconds: seconds, shard: random.below(plan.shards)))
            delay += random.below(seconds)
        }
        if plan.hosts == 3, plan.asksWitness { plan.hosts = draw(3, 3, 5) }
        plan.answers = GatedProgram.Answers.allCases[random.below(3)]
        return plan
    }
}
