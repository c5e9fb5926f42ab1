import GossipCore
import Membership
import Sharding

/// A story: a fixed sequence of faults that random faults rarely produce. Without one rule of docs/internals/grants.md
/// it ends with two bots on one shard, or with identifies too close together. In nearly all of them a bot runs the only shard, and others wait for
/// it.
enum ShardStory: String, CaseIterable, Sendable {
    /// The coordinator is cut off from the other voters, but not from the bot beside it.
    case loneCoordinator
    /// For a while only renewals change the register `pool`. Then the coordinator is cut off.
    case quietPool
    /// A voter takes over, but learns of it only after it has asked again for seconds.
    case unheardTakeover
    /// Only the first answer to a takeover is lost.
    case ownTakeover
    /// The coordinator crashes, and is back a second later.
    case quickRestart
    /// The coordinator resigns, is cut off, and does not learn that its resignation was decided.
    case unheardResignation
    /// A beat arrives while the slot of its session is being freed.
    case beatAfterDeadline
    /// A bot left and came back. Requests of its former session arrive once more.
    case lateRequests
    /// A bot is cut off before its first beat.
    case grantWithoutBeat
    /// Answers take longer than the sidecar waits for them.
    case lateAnswers
    /// An answer takes nearly as long as the sidecar waits for it.
    case slowAnswer
    /// A member that was not asked answers before the coordinator.
    case falseAnswers
    /// The operator shortens the promise host by host, and the coordinator dies before its turn.
    case shorterPromise
    /// A coordinator asks to free a slot and resigns. The change is decided after the next one has renewed the
    /// session.
    case lateRelease
    /// All voters stop, and `recover-voters` brings them back without the last grant. The first coordinator after that
    /// dies soon.
    case lostGrant
    /// A pool grows while the bot is cut off, and a former `connect` of that bot arrives at the new coordinator.
    case lateConnectInResize
    /// A pool grows while the bot is cut off, and then the coordinator dies.
    case takeoverInResize
    /// A pool grows while its bot runs on. The coordinator dies just after that bot has chosen when to begin.
    case liveResize
    /// A bot ends its session before its turn to identify, and another one gets the turn. Then the coordinator crashes.
    case turnTakenBack
    /// A late `connect` of a former process asks for a short lease in place of the bot's long one. The coordinator dies.
    case lateShortConnect
    /// The coordinator of a bot with a short lease dies. The bot renews with the next one, and is cut off.
    case inheritedShortLease
    /// A bot's short lease lapses, and a spare runs the shard. `recover-voters` loses that, and the first bot is back.
    case lapseAndLostGrant

    /// Whether the bot with the shard runs on the coordinator's host.
    var isBesideCoordinator: Bool {
        switch self {
        case .loneCoordinator, .quietPool, .unheardResignation: true
        default: false
        }
    }

    private func options(seed: UInt64) -> ShardOptions {
        var options = ShardOptions(seed: seed)
        options.terms.promise = .seconds(10)
        options.terms.grace = .seconds(1)
        switch self {
        case .loneCoordinator, .unheardResignation, .lateAnswers: options.beatMilliseconds = 900..<1_100
        case .quietPool:
            options.beatMilliseconds = 900..<1_100
            options.terms.promise = .seconds(5)
        case .unheardTakeover:
            options.beatMilliseconds = 900..<1_100
            options.terms.promise = .seconds(20)
            options.terms.grace = .milliseconds(200)
        case .slowAnswer: options.beatMilliseconds = 3_500..<3_900
        // Beats are sent just before the promise ends, and the shard's deadline is shortly after that.
        case .beatAfterDeadline, .lateRelease:
            options.beatMilliseconds = 9_700..<9_900
            options.terms.grace = .milliseconds(200)
        case .shorterPromise, .lateShortConnect, .inheritedShortLease, .lapseAndLostGrant:
            options.terms.promise = .seconds(60)
        case .lostGrant, .lateConnectInResize, .takeoverInResize: options.terms.promise = .seconds(30)
        case .turnTakenBack: options.shards = 4
        case .liveResize: options.buckets = 4
        case .quickRestart, .lateRequests, .grantWithoutBeat, .ownTakeover, .falseAnswers: break
        }
        return options
    }

    func perform(seed: UInt64, sink: ((String) -> Void)? = nil) -> ShardOutcome {
        SignatureScheme.$current.withValue(.double) {
            let options = options(seed: seed)
            var scene = ShardScene(options, sink: sink)
            scene.play(self)
            var world = scene.world
            // All promises end in this time, and another bot gets the shard.
            world.run(seconds: options.terms.promise.seconds + 40)
            if world.runningShardBots == 0 { world.checker.fail("story: the shard is lost", world.now) }
            if self == .liveResize, world.acceptedRecord?.formerShards != nil {
                world.checker.fail("story: the resize does not end", world.now)
            }
            return world.outcome(seed: seed)
        }
    }
}
