import ShardRunner

/// What a program can write to its channel. However the bytes are cut, they give the same messages, within the limits.
enum ChannelTarget {
    /// The first byte says how the rest is cut, and the second how often its first half is repeated.
    static func run(_ input: [UInt8]) {
        guard input.count > 2 else { return }
        let text = input.dropFirst(2)
        let half = Array(text.prefix(text.count / 2))
        let bytes = repeatElement(half, count: input[1] < 250 ? 0 : 40).flatMap(\.self) + text
        precondition(
            read(bytes, by: Int(input[0]) + 1) == read(bytes, by: ChannelReader.readBytesMax),
            "the messages depend on how their bytes arrive")
    }

    private static func read(_ bytes: [UInt8], by size: Int) -> [ChannelReader.Item] {
        var (reader, rest, all) = (ChannelReader(), bytes[...], [ChannelReader.Item]())
        while !rest.isEmpty || !reader.wantsBytes {
            let part = rest.prefix(reader.wantsBytes ? size : 0)
            rest = rest.dropFirst(part.count)
            let items = reader.take(part)
            precondition(items.count <= ChannelReader.linesMax + 1, "too many lines in a tick")
            precondition(
                reader.keptBytes <= ChannelReader.lineBytesMax + ChannelReader.readBytesMax,
                "it keeps too much")
            all += items
        }
        return all
    }

    static var seeds: [[UInt8]] {
        let lines = [
            #"{"type":"hello"}"#, #"{"type":"identify","shard":3}"#, #"{"type":"alive"}"#,
            #"{"type":"state","shard":3,"state":"disconnected","close_code":4004}"#,
            #"{"type":"rest","demand":3,"banned":true}"#, #"{"type":"calls"}"#,
            #"{"type":"hello","gate":true}"#, #"{"type":"loading","guilds":7}"#,
            #"{"type":"switched","from":1800000000000}"#,
            #"{"type":"state","state":"connected"}"#, #"{"type":"later","list":[{"a":null},"\u00e9",1e3]}"#,
            #"{"type":"figures","shards":[{"id":3,"guilds":2,"latency":0.04}],"cached_users":9,"interactions":1,"commands":1,"command_errors":0,"ratelimits":0,"durations":[0.2],"has_argus":false}"#,
        ]
        return (lines + [lines.joined(separator: "\n")]).map { [7, 0] + ($0 + "\n").utf8 }
            + [[255, 255] + repeatElement(UInt8(ascii: "["), count: 4_000) + [UInt8(ascii: "\n")]]
    }
}
