package import GossipCore
package import Sharding

/// The shards of a cluster that `exec` runs. The cluster is named after them, so the name outlives processes and hosts.
package struct ShardBlock: Hashable, Sendable {
    package var application: ApplicationID
    /// Ascending.
    package var shards: [Int]
    /// Whether a program has ever reported that they are connected.
    package var wasProven = false
    /// Whether its first program, which is still starting, has an adapter.
    package var startsWithAdapter = false
    /// Whether its home has lost it, and so does not know where it runs.
    package var isGivenUp = false
    /// Of the last program that was up.
    package var adapter = AdapterKind.other
    /// Of its node, when `exec` last reported it.
    var incarnation = Incarnation(0)
    /// The id of the bot that has last connected them; zero if that is unknown.
    package var bot: UInt64 = 0
    /// Of the program that ran them last (`HostedCluster.version`); empty if that is unknown.
    package var version = ""
    /// When that version replaced another. Crashes and moves do not change it.
    package var versionSince = WallTime(milliseconds: 0)

    /// `shard-3`, `shards-4-7`, or `music-shards-4-7` in a further application. Scattered shards give `shards-1_4-5`.
    /// - Parameters:
    ///   - size: of a full cluster. The pool's last one is named as if it were full, so that it can grow.
    ///   - count: the size of the pool.
    package static func identity(of shards: [Int], size: Int, count: Int, application: String) -> String {
        var runs: [ClosedRange<Int>] = []
        for shard in shards.sorted() {
            runs.append(
                runs.last?.upperBound == shard - 1 ? runs.removeLast().lowerBound...shard : shard...shard)
        }
        if let run = runs.first, run.upperBound == count - 1, run.lowerBound.isMultiple(of: size) {
            runs = [run.lowerBound...run.lowerBound + size - 1]
        }
        let prefix = application == ShardApplication.defaultName ? "" : application + "-"
        return prefix + (runs.joined().count == 1 ? "shard-" : "shards-")
            + runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }.joined(
                separator: "_")
    }
}

/// `application 8 | shards: count, then each, varint | proven 1 | kind of adapter 1 | incarnation 8 | bot 8 | version |
/// its time varint | adapter 1 | if given up: 1`
extension ShardBlock {
    func write(to writer: inout PayloadWriter) {
        writer.word64(application.number)
        writer.shards(shards)
        writer.byte(wasProven ? 1 : 0)
        writer.byte(adapter.rawValue)
        writer.word64(incarnation.number)
        writer.word64(bot)
        writer.text(version, max: HostedCluster.versionBytesMax)
        writer.varint(versionSince.milliseconds)
        writer.byte(startsWithAdapter ? 1 : 0)
        if isGivenUp { writer.byte(1) }
    }

    init?(from reader: inout PayloadReader) {
        guard let number = reader.word64(), let shards = reader.shards(max: ClusterClaim.shardsMax),
            let wasProven = reader.flag()
        else {
            return nil
        }
        self.init(application: ApplicationID(number: number), shards: shards, wasProven: wasProven)
        adapter = reader.byte().flatMap(AdapterKind.init) ?? .other
        incarnation = Incarnation(reader.word64() ?? 0)
        bot = reader.word64() ?? 0
        version = reader.text(max: HostedCluster.versionBytesMax) ?? ""
        versionSince = WallTime(milliseconds: reader.varint() ?? 0)
        startsWithAdapter = reader.flag() == true
        isGivenUp = reader.flag() == true
    }
}
