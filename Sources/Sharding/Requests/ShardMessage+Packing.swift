package import GossipCore
import OrderedCollections

/// Several messages to one node: `kind 1 | pack`. It needs `Feature.clusters` there.
extension ShardMessage {
    private static let packKind: UInt8 = 73
    /// The path may drop large datagrams (docs/reference/network.md, MTU), so repetitions and their answers travel in small ones.
    static let repeatedBytesMax = 420

    /// Joins the messages to each node into as few as fit, in their order and without copies.
    package static func packed(_ messages: [(to: NodeID, bytes: [UInt8])], ifReadBy reads: (NodeID) -> Bool)
        -> [(to: NodeID, bytes: [UInt8])]
    {
        guard messages.count > 1 else { return messages }
        return OrderedDictionary(grouping: messages) { $0.to }.flatMap { node, group in
            let items = OrderedSet(group.map(\.bytes)).elements
            return (reads(node) ? packed(items[...]) : items).map { (node, $0) }
        }
    }

    private static func packed(_ items: ArraySlice<[UInt8]>) -> [[UInt8]] {
        var (left, packs) = (items, [[UInt8]]())
        let bytesMax = items.contains(where: isRepeated) ? repeatedBytesMax : Limits.messageBytesMax
        while let first = left.first {
            var pack = Pack()
            let count = left.prefix { pack.add($0, bytesMax: bytesMax - 1) }.count
            packs.append(count > 1 ? [packKind] + pack.bytes : first)
            left = left.dropFirst(max(count, 1))
        }
        return packs
    }

    private static func isRepeated(_ bytes: [UInt8]) -> Bool {
        switch ShardMessage(encoded: bytes) {
        case .question(let number, _, _), .answer(let number, _): BotRequests.isRepetition(number)
        case .relayed: true
        default: false
        }
    }

    package static func unpacked(_ message: [UInt8]) -> [[UInt8]] {
        var reader = PayloadReader(message)
        return reader.byte() == packKind ? Pack.items(from: &reader) ?? [] : [message]
    }
}
