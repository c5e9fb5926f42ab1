package import GossipCore

/// One of the requests that a host sends together. It has the bytes of the question to the coordinator.
package enum HostRequest: Hashable, Sendable {
    case claim(ClusterClaim)
    case beat(SessionID, SessionReport)
    case identify(SessionID, IdentifyTurn)
    case disconnect(SessionID)
    case switchOver(SessionID, from: UInt64)

    package var encoded: [UInt8] {
        let question: ShardQuestion =
            switch self {
            case .claim(let claim): .claim(SessionID(high: 0, low: 0), claim)
            case .beat(let session, let report): .beat(session, report)
            case .identify(let session, let turn): .identify(session, age: 0, turn)
            case .disconnect(let session): .end(session)
            case .switchOver(let session, let time): .switchOver(session, from: time)
            }
        var writer = PayloadWriter()
        question.write(to: &writer)
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        switch ShardQuestion(from: &reader) {
        case .claim(_, let claim): self = .claim(claim)
        case .beat(let session, let report): self = .beat(session, report)
        case .identify(let session, _, let turn) where turn.isPolled: self = .identify(session, turn)
        case .end(let session, _): self = .disconnect(session)
        case .switchOver(let session, let time) where time > 0: self = .switchOver(session, from: time)
        default: return nil
        }
    }
}

/// The answer to a `HostRequest` has the bytes of the coordinator's.
extension ShardAnswer {
    package var encoded: [UInt8] {
        let answer: CoordinatorAnswer =
            switch self {
            case .claimed(let grant): .claimed(grant)
            case .renewed(let promise, let order, let share, let mandate):
                .renewed(
                    promise: UInt64(promise.nanoseconds / 1_000_000), order, restShare: share,
                    mandate: mandate)
            case .done: .ended
            case .inLine(let milliseconds): .turn(milliseconds)
            case .notFound: .notFound
            case .noShards: .noShards
            case .unavailable(let seconds): .later(UInt64(seconds) * 1_000)
            case .connected, .permit, .resize: .later(1_000)
            }
        var writer = PayloadWriter()
        answer.write(to: &writer)
        return writer.bytes
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        switch CoordinatorAnswer(from: &reader) {
        case .claimed(let grant): self = .claimed(grant)
        case .renewed(let promise, let order, let share, let mandate):
            self = .renewed(
                promise: .milliseconds(Int(UInt32(clamping: promise))), order, restShare: share,
                mandate: mandate)
        case .ended: self = .done
        case .turn(let milliseconds): self = .inLine(milliseconds: milliseconds)
        case .notFound: self = .notFound
        case .noShards: self = .noShards
        case .later(let milliseconds): self = BotRequests.later(milliseconds)
        default: return nil
        }
    }
}

extension PayloadWriter {
    /// `count varint`, then the items.
    package mutating func list<Item>(_ items: [Item], _ write: (inout PayloadWriter, Item) -> Void) {
        varint(UInt64(items.count))
        for item in items { write(&self, item) }
    }

    package mutating func shards(_ shards: [Int]) { list(shards) { $0.varint(UInt64($1)) } }
}

extension PayloadReader {
    package mutating func list<Item>(max: Int, _ read: (inout PayloadReader) -> Item?) -> [Item]? {
        guard let count = varint(max: UInt64(max)) else { return nil }
        var items: [Item] = []
        for _ in 0..<count {
            guard let item = read(&self) else { return nil }
            items.append(item)
        }
        return items
    }

    package mutating func shards(max: Int) -> [Int]? {
        list(max: max) { $0.varint(max: UInt64(PoolSize.shardsMax)).map { Int($0) } }
    }
}
