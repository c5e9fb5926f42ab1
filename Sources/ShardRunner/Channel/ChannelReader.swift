/// Cuts the bytes from a program into messages. It limits what a program can make `exec` keep and do.
package struct ChannelReader: Sendable {
    package enum Item: Hashable, Sendable {
        case message(ChannelMessage)
        case invalid
        /// The rest of that line is skipped.
        case tooLong
    }

    package static let lineBytesMax = 65_536
    /// For one tick. The rest waits in the socket, where it holds up only its sender.
    package static let linesMax = 20
    package static let readBytesMax = 16_384

    private var buffer: [UInt8] = []
    /// How many bytes of the buffer are known to have no end of a line.
    private var searched = 0
    private var isSkipping = false

    package init() {}

    /// False while whole lines may wait.
    package var wantsBytes: Bool { searched == buffer.count }

    /// - Parameter bytes: at most `readBytesMax`, and none unless `wantsBytes`.
    package mutating func take(_ bytes: some Sequence<UInt8>) -> [Item] {
        buffer += bytes
        var (items, start) = ([Item](), 0)
        for _ in 0..<Self.linesMax {
            guard let end = buffer[searched...].firstIndex(of: UInt8(ascii: "\n")) else {
                searched = buffer.count
                break
            }
            let line = buffer[start..<end]
            if !exchange(&isSkipping, with: false), !line.isEmpty {
                items.append(
                    line.count > Self.lineBytesMax
                        ? .tooLong : ChannelMessage(line: line).map(Item.message) ?? .invalid)
            }
            (start, searched) = (end + 1, end + 1)
        }
        if searched - start > Self.lineBytesMax {
            if !exchange(&isSkipping, with: true) { items.append(.tooLong) }
            start = searched
        }
        buffer.removeFirst(start)
        searched -= start
        return items
    }

    /// How much it keeps between two calls.
    package var keptBytes: Int { buffer.count }
}
