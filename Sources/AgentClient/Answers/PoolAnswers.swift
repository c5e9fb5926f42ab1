/// The part of `GET /v1/shards` that commands use.
package struct ShardsAnswer: Decodable {
    package var generatedAt: String
    package var applications: [PoolAnswer]
}

/// The shard pool of an application.
package struct PoolAnswer: Decodable {
    package var name: String
    /// nil while the size is unknown.
    package var totalShards: Int?
    package var hasMajority: Bool?
    var isStale: Bool?
    /// nil unless the bot is stopped.
    var stopHeadline: PhraseAnswer?
    /// `setting` or `discord`.
    package var source: String?
    package var resize: ResizeAnswer?
    package var recommendedShards: Int?
    var wishedShards: Int?
    var shouldGrow: Bool?
    var largestGuildCount: Int?
    package var identify: IdentifyAnswer?
    package var restartLedBy: String?
    var standbys: StandbysAnswer?
    package var loadingGuilds: Int?
    package var progress: ProgressAnswer?
    package var clusters: [ProgramAnswer]
    /// In order. Shards that are not listed are free.
    package var shards: [PoolShardAnswer]

    private enum CodingKeys: CodingKey {
        case name, totalShards, hasMajority, isStale, source, resize, recommendedShards, wishedShards,
            shouldGrow,
            largestGuildCount, identify, restartLedBy, standbys, loadingGuilds, columns, rows, shardStates,
            clusters, progress, stopHeadline
    }

    package init(from decoder: any Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        name = try values.decode(String.self, forKey: .name)
        totalShards = try values.decodeIfPresent(Int.self, forKey: .totalShards)
        hasMajority = try values.decodeIfPresent(Bool.self, forKey: .hasMajority)
        isStale = try values.decodeIfPresent(Bool.self, forKey: .isStale)
        stopHeadline = try values.decodeIfPresent(PhraseAnswer.self, forKey: .stopHeadline)
        source = try values.decodeIfPresent(String.self, forKey: .source)
        restartLedBy = try values.decodeIfPresent(String.self, forKey: .restartLedBy)
        standbys = try values.decodeIfPresent(StandbysAnswer.self, forKey: .standbys)
        loadingGuilds = try values.decodeIfPresent(Int.self, forKey: .loadingGuilds)
        resize = try values.decodeIfPresent(ResizeAnswer.self, forKey: .resize)
        recommendedShards = try values.decodeIfPresent(Int.self, forKey: .recommendedShards)
        wishedShards = try values.decodeIfPresent(Int.self, forKey: .wishedShards)
        shouldGrow = try values.decodeIfPresent(Bool.self, forKey: .shouldGrow)
        largestGuildCount = try values.decodeIfPresent(Int.self, forKey: .largestGuildCount)
        identify = try values.decodeIfPresent(IdentifyAnswer.self, forKey: .identify)
        progress = try values.decodeIfPresent(ProgressAnswer.self, forKey: .progress)
        clusters = try values.decodeIfPresent([ProgramAnswer].self, forKey: .clusters) ?? []
        let columns = try values.decode([String].self, forKey: .columns)
        let rows = try values.decode([[TableValue]].self, forKey: .rows)
        shards = rows.compactMap { row in
            PoolShardAnswer(Dictionary(zip(columns, row)) { first, _ in first })
        }.sorted { $0.shard < $1.shard }
        let states = try values.decodeIfPresent([ShardStateAnswer].self, forKey: .shardStates) ?? []
        let byShard = Dictionary(states.map { ($0.shardId, $0) }) { first, _ in first }
        for place in shards.indices {
            let state = byShard[shards[place].shard]
            shards[place].extra = state?.extraJson
            if shards[place].state == .held { shards[place].connection = state }
        }
    }
}

/// A change of the number of shards that is under way.
package struct ResizeAnswer: Decodable {
    var formerShards: Int
    package var movedShards: Int
    /// How many more bots the next shards need.
    package var missingBots: Int
    /// How many bots cannot change to the new number while they run.
    package var unableBots: Int
    /// Why it makes no progress; nil while it does.
    package var stall: String? = nil
}

/// A start, a rolling restart or a resize that is under way.
package struct ProgressAnswer: Decodable {
    package var kind: String
    package var done: Int
    package var total: Int
    package var secondsLeft: Double?
}

struct StandbysAnswer: Decodable {
    var shards: Int
    var readyShards: Int
}

/// Discord's daily limit of identifies for an application.
package struct IdentifyAnswer: Decodable {
    package var total: Int
    package var left: Int
    package var resetAt: String
    /// True if Discord has not told the limit.
    package var assumed: Bool?
}

package struct ShardStateAnswer: Decodable, Equatable {
    package var shardId: Int
    package var state: String
    package var closeCode: Int?
    var extraJson: String?
}

/// A shard in `GET /v1/shards`.
package struct PoolShardAnswer: Equatable {
    /// The state as the API names it; the worst comes first.
    package enum State: String, CaseIterable {
        case lost, grace, free, held
    }

    package var shard: Int
    package var state: State
    /// For a held shard; nil at a node of an older release.
    package var connection: ShardStateAnswer?
    /// The node of its session.
    package var holder: String?
    /// The cluster that runs it.
    package var identity: String?
    package var fleet: String?
    package var number: Int?
    /// For a held shard the time until its bot must stop, else until the shard is free.
    package var secondsLeft: Double?
    package var guilds: Double?
    var latencySeconds: Double?
    /// The `extra` of its last beat, as JSON text.
    package var extra: String?

    package static func free(_ shard: Int) -> PoolShardAnswer { PoolShardAnswer(shard: shard, state: .free) }

    private init(shard: Int, state: State) {
        self.shard = shard
        self.state = state
    }

    /// Reads a row.
    /// - Parameter values: by the name of their column.
    /// - Returns: nil without a shard number, or for a state that a later version added.
    fileprivate init?(_ values: [String: TableValue]) {
        guard let shard = values["shard_id"]?.number, let state = values["state"]?.text.flatMap(State.init)
        else { return nil }
        self.init(shard: Int(shard), state: state)
        holder = values["holder"]?.text
        identity = values["identity"]?.text
        fleet = values["fleet"]?.text
        number = values["number"]?.number.map { Int($0) }
        secondsLeft = values["lease_seconds_left"]?.number
        guilds = values["guilds"]?.number
        latencySeconds = values["latency_seconds"]?.number
    }
}

/// A cell of a table whose columns have different types.
private enum TableValue: Decodable {
    case text(String)
    case number(Double)
    case nothing

    init(from decoder: any Decoder) throws {
        let value = try decoder.singleValueContainer()
        if value.decodeNil() {
            self = .nothing
        } else if let text = try? value.decode(String.self) {
            self = .text(text)
        } else {
            self = .number(try value.decode(Double.self))
        }
    }

    var text: String? { if case .text(let text) = self { text } else { nil } }

    /// nil also for numbers too large to convert to `Int`.
    var number: Double? {
        if case .number(let number) = self, number.magnitude < 1e15 { number } else { nil }
    }
}
