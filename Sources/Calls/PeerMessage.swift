import GossipCore
import Membership
import Sharding

/// What two nodes say about a call. The first number is the caller's name for it.
/// ```
/// 1 call    id | application 8 | target: 0, or 1 and a shard, or 2 and a guild 8, or 3 (logs) | timeout ms | name | arguments
///           | lane | count, each: shard, shards
/// 2 taken   id | count, each: name | count, each: shard, shards | has an idle process
/// 3 result  id | place | 0 and a value, or 1 and code, message, name
/// ```
/// Numbers are varints, and texts and JSON begin with their length. Other kinds, and bytes after the end, are skipped.
/// Nodes of 0.5.0 end a call after its arguments, and `taken` after its processes.
enum PeerMessage: Hashable, Sendable {
    case call(UInt64, Call)
    /// The processes of the node that are targets. A result follows for each, unless it takes too long.
    /// `hasIdle` is as in `Processes`; nil from an older node, which ignores `Call.answered`.
    case taken(UInt64, [ProcessCard], hasIdle: Bool?)
    case result(UInt64, place: Int, CallResult)

    var encoded: [UInt8] {
        var writer = PayloadWriter()
        switch self {
        case .call(let id, let call):
            writer.byte(1)
            writer.varint(id)
            call.write(to: &writer)
        case .taken(let id, let cards, let hasIdle):
            writer.byte(2)
            for number in [id, UInt64(cards.count)] { writer.varint(number) }
            for card in cards { card.write(to: &writer) }
            if let hasIdle { writer.byte(hasIdle ? 1 : 0) }
        case .result(let id, let place, .success(let value)):
            writer.byte(3)
            for number in [id, UInt64(place), 0] { writer.varint(number) }
            writer.bytes(value)
        case .result(let id, let place, .failure(let fault)):
            writer.byte(3)
            for number in [id, UInt64(place), 1] { writer.varint(number) }
            for text in [fault.code.rawValue, fault.message, fault.name] {
                writer.text(text, max: CallLimits.messageBytesMax)
            }
        }
        return writer.bytes
    }

    init?(_ bytes: [UInt8]) {
        var reader = PayloadReader(bytes)
        guard let kind = reader.byte(), let id = reader.varint() else { return nil }
        switch kind {
        case 1:
            guard let call = Call(from: &reader) else { return nil }
            self = .call(id, call)
        case 2:
            guard let count = reader.varint(max: UInt64(CallLimits.processesMax)) else { return nil }
            var cards: [ProcessCard] = []
            for _ in 0..<count {
                guard let card = ProcessCard(from: &reader) else { return nil }
                cards.append(card)
            }
            self = .taken(id, cards, hasIdle: reader.flag())
        case 3:
            guard let place = reader.varint(max: UInt64(CallLimits.processesMax)),
                let result = reader.result()
            else {
                return nil
            }
            self = .result(id, place: Int(place), result)
        default: return nil
        }
    }
}

extension PayloadWriter {
    fileprivate mutating func countedShards(_ shards: [Shard]) {
        varint(UInt64(shards.count))
        for number in shards.flatMap({ [$0.number, $0.count] }) { varint(UInt64(number)) }
    }
}

extension PayloadReader {
    fileprivate mutating func countedShards(max: Int) -> [Shard]? {
        guard let length = varint(max: UInt64(max)) else { return nil }
        var shards: [Shard] = []
        for _ in 0..<length {
            guard let number = varint(), let count = varint(), let shard = Shard(number: number, count: count)
            else { return nil }
            shards.append(shard)
        }
        return shards
    }

    /// It is checked, because it becomes part of a line.
    fileprivate mutating func json() -> [UInt8]? {
        bytes(max: CallLimits.valueBytesMax).flatMap {
            JSONText.compacted($0, bytesMax: CallLimits.valueBytesMax)
        }
    }

    fileprivate mutating func result() -> CallResult? {
        guard let hasFailed = flag() else { return nil }
        guard hasFailed else { return json().map { .success($0) } }
        let limit = CallLimits.messageBytesMax
        guard let code = text(max: limit), let message = text(max: limit), let name = text(max: limit) else {
            return nil
        }
        return .failure(Fault(Fault.Code(rawValue: code) ?? .failed, message, name: name))
    }
}

extension Call {
    fileprivate func write(to writer: inout PayloadWriter) {
        writer.word64(application.number)
        switch target {
        case .all: writer.byte(0)
        case .logs: writer.byte(3)
        case .shard(let number):
            writer.byte(1)
            writer.varint(UInt64(number))
        case .guild(let guild):
            writer.byte(2)
            writer.word64(guild)
        }
        writer.varint(UInt64(timeout.nanoseconds / 1_000_000))
        writer.text(name, max: CallLimits.nameBytesMax)
        writer.bytes(arguments)
        writer.byte(lane.rawValue)
        writer.countedShards(answered)
    }

    fileprivate init?(from reader: inout PayloadReader) {
        guard let application = reader.word64() else { return nil }
        let target: Target? =
            switch reader.byte() {
            case 0: .all
            case 1: reader.varint(max: UInt64(PoolSize.shardsMax)).map { .shard(Int($0)) }
            case 2: reader.word64().map { .guild($0) }
            case 3: .logs
            default: nil
            }
        guard let target,
            let milliseconds = reader.varint(max: UInt64(CallLimits.timeoutMax.nanoseconds / 1_000_000)),
            let name = reader.text(max: CallLimits.nameBytesMax), let arguments = reader.json()
        else { return nil }
        self.init(
            application: ApplicationID(number: application), target: target, name: name, arguments: arguments,
            timeout: .milliseconds(Int(milliseconds)))
        guard let lane = reader.byte() else { return }
        guard let answered = reader.countedShards(max: 2 * PoolSize.shardsMax) else { return nil }
        (self.lane, self.answered) = (Lane(rawValue: lane) ?? .plain, answered)
    }
}

extension ProcessCard {
    fileprivate func write(to writer: inout PayloadWriter) {
        writer.text(name, max: CallLimits.nameBytesMax)
        writer.countedShards(shards)
    }

    fileprivate init?(from reader: inout PayloadReader) {
        guard let name = reader.text(max: CallLimits.nameBytesMax),
            let shards = reader.countedShards(max: CallLimits.shardsEachMax)
        else { return nil }
        self.init(name: name, shards: shards)
    }
}
