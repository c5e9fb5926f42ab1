import Calls
import GossipCore
import Membership
import Sharding

/// What processes and other nodes can send to a switchboard. Whatever it is, a process gets only whole lines of JSON, and no
/// memory stays in use once all have left.
enum CallsTarget {
    private static let application = ApplicationID(name: "fuzz")
    private static let (own, other) = (NodeID(high: 0, low: 1), NodeID(high: 0, low: 2))
    private static let senders: [CallConnection] = [.process(1), .process(2), .dialled(other), .accepted(3)]
    /// It is in no UTF-8.
    private static let separator: UInt8 = 0xFF

    private static var map: MeshMap {
        let time = WallTime(milliseconds: 1)
        let holders = [own, other].enumerated().map {
            ShardPool.Holder(
                shard: $0, state: .held, home: $1, since: time, lastBeat: time, endsAt: time, freeAt: time)
        }
        let pool = ShardPool(
            application: application, name: "fuzz", size: PoolSize(shards: 2, buckets: 1, source: .setting),
            holders: holders)
        let node = MeshMap.Node(name: "node", address: Address(high: 0, low: 1, port: 1))
        return MeshMap(own: own, nodes: [own: node, other: node], pools: [pool])
    }

    /// The input is parts between separators. The first byte of each says who sends the rest.
    static func run(_ input: [UInt8]) {
        var (board, now, map) = (Switchboard(map), Instant.zero, map)
        func hand(_ input: Switchboard.Input) {
            for output in board.handle(input, at: now) {
                switch output {
                case .write(let connection, let bytes):
                    if case .process = connection { check(bytes) }
                    hand(.written(connection, bytes.count))
                case .reply(_, let answer): check(answer.document)
                case .dial(let node): hand(.connected(node))
                case .close, .report, .restart: break
                }
            }
            if board.needsPools { hand(.pools(map)) }
        }
        for process: UInt64 in [1, 2] { hand(.joined(process: process, application)) }
        for part in input.split(separator: separator) {
            let (kind, bytes) = (Int(part[part.startIndex] % 7), Array(part.dropFirst()))
            switch kind {
            case senders.indices: hand(.received(senders[kind], bytes))
            case 4: hand(.request(1, application, bytes))
            case 5: greet(with: bytes)
            default:
                now = now + .seconds(bytes.count)
                hand(.wake(map))
            }
        }
        for sender in senders { hand(.ended(sender)) }
        now = now + CallLimits.timeoutMax
        hand(.wake(map))
        precondition(board.keptBytes == 0, "memory stays in use")
    }

    private static func check(_ line: [UInt8]) {
        precondition(
            line.firstIndex(of: UInt8(ascii: "\n")) == line.count - 1 && JSONObject(line) != nil,
            "a line is no JSON object")
    }

    /// Somebody who knows the hint of the group key, and not the key.
    private static func greet(with bytes: [UInt8]) {
        guard let key = GroupKey(bytes: Array(repeating: 7, count: GroupKey.byteCount)) else { return }
        let (keyring, random) = (
            Keyring(keys: [key], label: []), [UInt8](repeating: 1, count: SealedStream.randomByteCount)
        )
        var stream = SealedStream(own: own, isDialling: false, keyring: keyring, random: random)
        let start = SealedStream(own: other, isDialling: true, keyring: keyring, random: random).greeting
            .prefix(5)
        let progress = try? stream.take(start + bytes)
        precondition(progress?.peer == nil && progress?.messages.isEmpty != false, "a stranger is let in")
    }

    static var seeds: [[UInt8]] {
        func line(_ process: UInt8, _ text: String) -> [UInt8] { [process] + text.utf8 + [10, separator] }
        var call = PayloadWriter(kind: 1)
        call.varint(1)
        call.word64(application.number)
        call.fixed([0, 100, 1, 65, 2, 91, 93])
        let serve = line(0, #"{"type":"serve","process":"p","shards":[[0,2]]}"#)
        let ask = line(1, #"{"type":"call","id":5,"name":"a","args":{"b":[1,NaN]},"timeout":2.5}"#)
        let taken: [UInt8] = [2, 2, 1, 1, 1, 113, 1, 1, 2, separator]
        let results: [[UInt8]] = [
            [2, 3, 1, 0, 0, 1, 55, separator], [2, 3, 1, 0, 1, 0, 1, 65, 0, separator],
        ]
        let value = line(0, #"{"type":"result","id":1,"value":"\u00e9"}"#)
        let error = line(0, #"{"type":"result","id":1,"error":"failed","name":"E","message":"m"}"#)
        return [
            [serve, ask, value, taken, results[0]], [serve, ask, error, taken, results[1]],
            [serve, ask, [6, 0, 0, 0, 0]],
            [serve, [3], call.bytes, [separator], value],
            [serve, line(4, #"{"name":"a","guild":"4194304"}"#), taken],
            [
                serve, line(1, #"{"type":"call","id":1,"name":"a","shard":0}"#),
                line(1, #"{"type":"totals","id":2}"#),
            ],
            [[5], Array(repeating: 0, count: 35), [32], Array(repeating: 1, count: 32)],
        ].map { $0.flatMap(\.self) }
    }
}
