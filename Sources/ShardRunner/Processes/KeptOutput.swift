import GossipCore
import GossipRuntime
import Membership
import Sharding
import Synchronization

/// The output of this host's running and recently ended processes, for `member-agent logs`. Each process has its own
/// buffer, so a flood evicts only its own lines. Nothing is kept for a reader.
final class KeptOutput: Sendable {
    struct Process: Sendable {
        var cluster: String
        var shards: [Int]
        var shardCount: Int
        var secrets: [String] = []
        let tail = OutputTail()
    }

    /// Ended processes of one cluster, and of all.
    private static let endedEachMax = 4
    private static let endedMax = 64
    /// The lines of one answer, as JSON: half of what a call may return.
    private static let pageBytesMax = 512 << 10

    /// Names this run of `exec` in cursors. It fits a number of JavaScript.
    private let run = UInt64.random(in: 0..<1 << 53)
    /// The oldest first.
    private let processes = Mutex<[Process]>([])

    /// - Returns: the buffer for a process that is about to start.
    func add(_ launch: Host.Launch, secrets: [String]) -> OutputTail {
        guard let cluster = launch.cluster else { return OutputTail() }
        return add(
            Process(
                cluster: cluster, shards: launch.grants.map(\.shard),
                shardCount: launch.grants.first?.shards ?? 0, secrets: secrets))
    }

    func add(_ process: Process) -> OutputTail {
        processes.withLock { all in
            let ended = all.indices.filter { all[$0].tail.isComplete }
            let own = ended.filter { all[$0].cluster == process.cluster }
            if own.count >= Self.endedEachMax {
                all.remove(at: own[0])
            } else if ended.count >= Self.endedMax {
                all.remove(at: ended[0])
            }
            all.append(process)
        }
        return process.tail
    }

    /// The answer to a query, in JSON (Sources/Calls/README.md).
    func page(for query: LogQuery) -> [UInt8] {
        let (end, wall) = (OutputTail.now, Clocks.wall())
        let all = processes.withLock { $0 }
        let span = min(query.cursor?[run] ?? 0, end)..<end
        var parts = all.filter {
            query.subject.includes(cluster: $0.cluster, shards: $0.shards, of: $0.shardCount)
        }.map { (process: $0, excerpt: $0.tail.excerpt(span)) }
        if query.cursor == nil {
            let times = parts.flatMap { $0.excerpt.lines.suffix(query.lines).map(\.at) }
            let start = times.sorted().suffix(query.lines).first ?? end
            for index in parts.indices {
                parts[index].excerpt = (parts[index].excerpt.lines.filter { $0.at >= start }, false)
            }
        }
        // Quiet processes come first, and leave the rest of their share to the others.
        parts.sort { $0.excerpt.lines.count < $1.excerpt.lines.count }
        return JSONWriter.document { json in
            json.field("run", run)
            json.field("end", end)
            json.field("time", wall.milliseconds)
            json.field("shards", numbers: Set(all.flatMap(\.shards)).sorted())
            json.key("lines")
            json.array { json in
                var room = Self.pageBytesMax
                for (index, part) in parts.enumerated() {
                    let share = room / (parts.count - index)
                    for line in Self.encode(part.excerpt, of: part.process, end: end, bytesMax: share) {
                        json.value(line)
                        room -= line.count
                    }
                }
            }
        }
    }

    /// The newest lines that fit, after a note if others are left out.
    private static func encode(_ excerpt: OutputTail.Excerpt, of process: Process, end: UInt64, bytesMax: Int)
        -> [[UInt8]]
    {
        func object(_ text: String, at time: UInt64) -> [UInt8] {
            JSONWriter.document { json in
                json.field("cluster", process.cluster)
                json.field("age", end - time)
                json.field("text", text)
            }
        }
        let mask = OutputMask(process.secrets)
        var (objects, room, oldest) = ([[UInt8]](), bytesMax, end)
        for line in excerpt.lines.reversed() {
            let next = object(mask.apply(to: line.bytes, bytesMax: OutputMask.shownBytesMax), at: line.at)
            (room, oldest) = (room - next.count, line.at)
            guard room >= 0 else { break }
            objects.append(next)
        }
        if excerpt.hasGap || objects.count < excerpt.lines.count {
            objects.append(object("rollcall: lines were skipped here; the host's log has them", at: oldest))
        }
        return objects.reversed()
    }
}
