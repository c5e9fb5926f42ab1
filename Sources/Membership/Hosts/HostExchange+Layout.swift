import GossipCore
import Sharding

// Lists, texts and byte strings begin with their length as a varint. Readers skip what follows the last field.

private enum Bounds {
    /// 256 processes with 32 shards each, which beat and ask for turns, and as many sessions to give back.
    static let requests = 24_576
    static let clusters = 1_024
    static let itemBytes = 2_048
    static let figureBytes = 32_768
    static let textBytes = 256
}

/// `format 1 | requests | clusters: identity, fleet, shards, state 1, figures, kind of adapter 1, version, bot 8, adapter 1 | looks 1 |
/// started as | greeting 1 | failures: serial 8, identity, cause, exit code, standby 1, version, age varint, output |
/// turns begun: 16 each | run 8 | serial varint | presence, unless it is nil`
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
            writer.byte(cluster.adapter.rawValue)
            writer.text(cluster.version, max: HostedCluster.versionBytesMax)
            writer.word64(cluster.bot)
            writer.byte(cluster.hasAdapter ? 1 : 0)
        }
        writer.byte(looks ? 1 : 0)
        writer.text(startedAs, max: Bounds.textBytes)
        writer.byte(isGreeting ? 1 : 0)
        writer.list(failures) { writer, failure in
            writer.word64(failure.serial)
            writer.text(failure.identity, max: Bounds.textBytes)
            writer.fixed([failure.cause.rawValue, failure.exitCode, failure.wasStandby ? 1 : 0])
            writer.text(failure.version, max: HostedCluster.versionBytesMax)
            writer.varint(failure.ageMilliseconds)
            writer.bytes(Array(failure.output.utf8.suffix(ProgramFailure.outputBytesMax)))
        }
        writer.list(turnsBegun) { $0.session($1) }
        writer.word64(run)
        writer.varint(serial)
        presence?.write(to: &writer)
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
        isGreeting = reader.flag() == true
        failures = reader.list(max: Bounds.clusters) { ProgramFailure(from: &$0) } ?? []
        turnsBegun = reader.list(max: Bounds.requests) { $0.session() } ?? []
        (run, serial) = (reader.word64() ?? 0, reader.varint() ?? 0)
        presence = HostPresence(from: &reader)
    }
}

extension ProgramFailure {
    fileprivate init?(from reader: inout PayloadReader) {
        guard let serial = reader.word64(), let identity = reader.text(max: Bounds.textBytes),
            let cause = reader.byte().flatMap(Cause.init),
            let code = reader.byte(), let wasStandby = reader.flag(),
            let version = reader.text(max: HostedCluster.versionBytesMax),
            let age = reader.varint(),
            let output = reader.bytes(max: Self.outputBytesMax).flatMap({
                String(validating: $0, as: UTF8.self)
            })
        else { return nil }
        self.init(serial: serial, identity: identity, cause: cause, exitCode: code)
        (self.wasStandby, self.version, ageMilliseconds, self.output) = (wasStandby, version, age, output)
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
        adapter = reader.byte().flatMap(AdapterKind.init) ?? .other
        (version, bot) = (reader.text(max: Self.versionBytesMax) ?? "", reader.word64() ?? 0)
        hasAdapter = reader.flag() == true
    }
}

/// `format 1 | items: answer, lifelines | fleet | application | nodes, heartbeat, shards or 0: varint | flags 1 (1 grants
/// clusters, 2 drained, 4 proof, 8 majority, 16 only voter, 32 adapter, 64 connected,
/// 128 restarting) | mode 1 (253 stop, 254 needs signs, else 255) | peers | machine, listener 8 |
/// buckets, identifies varint | bot 8 | peer key, or 127 | generation varint | deploy has just begun 1 | stops varint`
extension HostReply {
    /// No identity of a key is that long, so every release reads it as no key.
    private static let noKey: UInt8 = 127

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
        let flags = [
            facts.grantsClusters, facts.isDrained, facts.hasProof, facts.hasMajority, facts.isOnlyVoter,
            facts.hasAdapter, facts.isConnected, facts.isRestarting,
        ]
        writer.byte(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
        writer.byte(facts.mustStop ? 253 : facts.needsSigns ? 254 : 255)
        writer.list(facts.peers) { $0.text($1, max: Bounds.textBytes) }
        for hash in [facts.machine, facts.listener] { writer.word64(hash) }
        for number in [facts.buckets, facts.identifiesLeft] { writer.varint(UInt64(number)) }
        writer.word64(facts.bot)
        peerKey?.write(to: &writer)
        if let generation = facts.generation {
            if peerKey == nil { writer.byte(Self.noKey) }
            writer.varint(UInt64(generation))
            writer.byte(facts.hasDeployJustBegun ? 1 : 0)
            writer.varint(facts.stops.number)
        }
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == HostMessage.format, let items = reader.list(max: Bounds.requests, Self.item),
            let fleet = reader.text(max: Bounds.textBytes),
            let application = reader.text(max: Bounds.textBytes),
            let nodes = reader.varint(), let heartbeat = reader.varint(),
            let shards = reader.varint(max: UInt64(PoolSize.shardsMax)), let flags = reader.byte(),
            let mode = reader.byte(),
            let peers = reader.list(max: HostFacts.peersMax, { $0.text(max: Bounds.textBytes) }),
            let machine = reader.word64(), let listener = reader.word64(), let buckets = reader.varint(),
            buckets > 0, let identifies = reader.varint()
        else { return nil }
        self.items = items
        facts = HostFacts(
            fleet: fleet, nodes: Int(nodes), heartbeatSeconds: Int(heartbeat),
            shards: shards == 0 ? nil : Int(shards))
        (facts.hasProof, facts.hasAdapter) = (flags & 4 != 0, flags & 32 != 0)
        (facts.isConnected, facts.bot) = (flags & 64 != 0, reader.word64() ?? 0)
        var ahead = reader
        if ahead.byte() == Self.noKey { reader = ahead } else { peerKey = PeerKey(from: &reader) }
        facts.generation = reader.varint(max: UInt64(Deploy.generationMax)).map { Int($0) }
        facts.hasDeployJustBegun = reader.flag() == true
        facts.stops = StopCount(from: &reader)
        (facts.hasMajority, facts.isOnlyVoter) = (flags & 8 != 0, flags & 16 != 0)
        facts.isRestarting = flags & 128 != 0
        (facts.mustStop, facts.needsSigns, facts.peers) = (mode == 253, mode == 254, peers)
        (facts.machine, facts.listener) = (machine, listener)
        (facts.buckets, facts.identifiesLeft) = (Int(buckets), Int(identifies))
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
