import GossipCore
import Membership

/// Remembers the last deploy that this host was there for. The code of a later one may never have reached its disk.
///
/// It is stored as `generation varint`.
struct DeployMemory: Sendable {
    /// The node of a new host has the map within this time.
    private static let joinSpan = Instant.Span.seconds(20)

    /// Of the pool; nil until a node has told it.
    private(set) var generation: Int?
    private var attended: Int?
    /// Until then, a host without a stored number has missed nothing.
    private var isNewUntil = Instant.zero

    init(stored: [UInt8]) {
        var reader = PayloadReader(stored)
        attended = reader.varint(max: UInt64(Deploy.generationMax)).map { Int($0) }
    }

    var hasMissedDeploy: Bool { attended ?? .max < generation ?? 0 }

    mutating func onFacts(_ facts: HostFacts, at now: Instant, _ outbox: inout HostOutbox) {
        generation = facts.generation
        guard let generation, facts.hasMajority, generation != attended else { return }
        if attended == nil { isNewUntil = now + Self.joinSpan }
        guard facts.hasDeployJustBegun || now < isNewUntil else { return }
        attended = generation
        var writer = PayloadWriter()
        writer.varint(UInt64(generation))
        outbox.effects.append(.storeDeploy(writer.bytes))
    }
}
