import GossipCore
import Sharding

// Lists, texts and byte strings begin with their length as a varint. Readers skip what follows the last field.

private enum Bounds {
    /// 256 processes with 32 shards each, and as many sessions to give back.
    static let requests = 16_384
    static let clusters = 1_024
    static let itemBytes = 2_048
    static let figureBytes = 32_768
    static let textBytes = 256
}

/// `format 1 | requests | clusters: identity, fleet, shards, state 1, figures | looks 1 | started as`
extension HostMessage {
    /// No JSON and no form begins with it.
    fileprivate static let format: UInt8 = 1

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.list(requests) { $0.bytes($1.encoded) }
        writer.list(clusters) { writer, cluster in
            for text in [cluster.identity, cluster.fleet] { writer.text(text, max: Bounds.textBytes) }
            writer.shards(cluster.shards)
            writer.byte(cluster.state.rawValue)
            writer.bytes(cluster.figures)
        }
        writer.byte(looks ? 1 : 0)
        writer.text(startedAs, max: Bounds.textBytes)
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == Self.format,
            let requests = reader.list(
                max: Bounds.requests, { $0.bytes(max: Bounds.itemBytes).flatMap(HostRequest.init) }),
            let clusters = reader.list(max: Bounds.clusters, { HostedCluster(from: &$0) }),
            let looks = reader.flag(), let name = reader.text(max: Bounds.textBytes)
        else { return nil }
        self.init()
        (self.requests, self.clusters, self.looks, startedAs) = (requests, clusters, looks, name)
    }
}

extension HostedCluster {
    fileprivate init?(from reader: inout PayloadReader) {
        guard let identity = reader.text(max: Bounds.textBytes),
            let fleet = reader.text(max: Bounds.textBytes),
            let shards = reader.shards(max: ClusterClaim.shardsMax), !shards.isEmpty,
            let state = reader.byte().flatMap(State.init), let figures = reader.bytes(max: Bounds.figureBytes)
        else { return nil }
        self.init(identity: identity, fleet: fleet, shards: shards, state: state, figures: figures)
    }
}

/// `format 1 | items: answer, lifelines | fleet | application | nodes, heartbeat, shards or 0: varint | flags 1 (1 grants
/// clusters, 2 drained, 4 proof)`
extension HostReply {
    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(HostMessage.format)
        writer.list(items) { writer, item in
            writer.bytes(item.answer.encoded)
            writer.list(item.lifelines) { $0.text($1, max: Bounds.textBytes) }
        }
        for text in [facts.fleet, facts.application] { writer.text(text, max: Bounds.textBytes) }
        for number in [facts.nodes, facts.heartbeatSeconds, facts.shards ?? 0] {
            writer.varint(UInt64(number))
        }
        writer.byte((facts.grantsClusters ? 1 : 0) | (facts.isDrained ? 2 : 0) | (facts.hasProof ? 4 : 0))
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == HostMessage.format, let items = reader.list(max: Bounds.requests, Self.item),
            let fleet = reader.text(max: Bounds.textBytes),
            let application = reader.text(max: Bounds.textBytes),
            let nodes = reader.varint(), let heartbeat = reader.varint(),
            let shards = reader.varint(max: UInt64(PoolSize.shardsMax)), let flags = reader.byte()
        else { return nil }
        self.items = items
        facts = HostFacts(
            fleet: fleet, nodes: Int(nodes), heartbeatSeconds: Int(heartbeat),
            shards: shards == 0 ? nil : Int(shards))
        facts.hasProof = flags & 4 != 0
        (facts.application, facts.grantsClusters, facts.isDrained) = (
            application, flags & 1 != 0, flags & 2 != 0
        )
    }

    private static func item(from reader: inout PayloadReader) -> Item? {
        guard let answer = reader.bytes(max: Bounds.itemBytes).flatMap(ShardAnswer.init),
            let lifelines = reader.list(max: ClusterClaim.shardsMax, { $0.text(max: Bounds.textBytes) })
        else { return nil }
        return (answer, lifelines)
    }
}
