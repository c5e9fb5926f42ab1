/// Finds the differences between two replicas of the map, by ranges (Meyer 2023; docs/internals/protocol.md,
/// Reconciliation). There is no session. Each frame is answered from the frame and the index alone, within
/// fixed limits of work and bytes. Anything that does not fit is found at the next mismatch.
///
/// `rotation` is any random number. It chooses where a limited answer begins. So a node gets different parts
/// of a large difference from different peers, and no part starves.
enum Reconciler {
    /// A range with at most this many items is answered with a list of them. An item takes 16 bytes. The
    /// alternative, 16 summaries, takes 13 bytes each and another round trip. At 24 items, both cost about
    /// the same.
    static let fewItems = 24
    /// Summaries in one record: (1,155 - 17 - 5) / 14. Counts up to 2,097,151 take three bytes.
    static let rangesMax = 80
    /// Contents that are sent in answer to one frame. A member has about 100 bytes and an entry 200, so this
    /// makes 20 to 40 datagrams.
    static let sendMax = 256
    /// Bytes of ranges and items in answer to one frame: four datagrams, enough for all children of 16
    /// ranges.
    static let answerBytesMax = 4 * 1_130

    /// The first frame for a peer with another fingerprint: all items of a small map, else the summaries of
    /// the root's children.
    static func opening(_ index: ReconciliationIndex) -> ReconciliationAnswer {
        var answer = ReconciliationAnswer()
        if index.count <= Self.fewItems {
            answer.items = [Items(range: .root, hashes: index.items(in: .root))]
        } else {
            answer.ranges = [
                Ranges(summaries: TreeRange.root.children.map { index.summary(of: $0) })
            ]
        }
        return answer
    }

    /// Answers `ranges`. For each range that differs, the answer is:
    /// - if the peer has nothing there, the contents
    /// - if this node has few items there, or the range is a leaf, a list of the items
    /// - if the peer has few items there, this node's summary, so that the peer lists them
    /// - otherwise the summaries of the range's children
    static func answer(_ ranges: Ranges, index: ReconciliationIndex, rotation: Int) -> ReconciliationAnswer {
        var answer = ReconciliationAnswer()
        var summaries: [RangeSummary] = []
        var bytesLeft = Self.answerBytesMax
        let offers = ranges.summaries
        for step in 0..<offers.count {
            let offer = offers[(step + Self.positive(rotation) % offers.count) % offers.count]
            guard offer.range.isValid else { continue }
            let own = index.summary(of: offer.range)
            if own.items == offer.items, own.fingerprint == offer.fingerprint { continue }
            if offer.items == 0 {
                send(contentsOf: offer.range, index: index, rotation: rotation, unless: [], into: &answer)
            } else if own.items <= Self.fewItems || offer.range.depth >= TreeRange.depthMax {
                let items = list(offer.range, index: index, rotation: rotation)
                bytesLeft -= 12 + 16 * items.hashes.count
                if bytesLeft < 0 { break }
                answer.items.append(items)
            } else if offer.items <= Self.fewItems {
                bytesLeft -= 14
                if bytesLeft < 0 { break }
                summaries.append(own)
            } else {
                bytesLeft -= 14 * 16
                if bytesLeft < 0 { break }
                summaries += offer.range.children.map { index.summary(of: $0) }
            }
        }
        for start in stride(from: 0, to: summaries.count, by: Self.rangesMax) {
            let end = min(start + Self.rangesMax, summaries.count)
            answer.ranges.append(Ranges(summaries: Array(summaries[start..<end])))
        }
        return answer
    }

    /// Answers `items` with the contents that the peer lacks or has in another version, and with a `want` for
    /// those that this node lacks or has in another version. Only a merge can tell which version wins, so
    /// both are sent.
    static func answer(_ items: Items, index: ReconciliationIndex, rotation: Int) -> ReconciliationAnswer {
        var answer = ReconciliationAnswer()
        guard items.range.isValid, items.hashes.count <= Items.countMax else { return answer }
        let told = items.hashes.filter { items.range.contains($0.key) }.sorted { $0.key < $1.key }
        var wanted: [UInt64] = []
        for item in told where index.version(of: item.key) != item.version && wanted.last != item.key {
            wanted.append(item.key)
        }
        if !wanted.isEmpty { answer.want = Want(keys: wanted) }
        send(contentsOf: items.range, index: index, rotation: rotation, unless: told, into: &answer)
        return answer
    }

    /// Answers `want` with the contents that this node has.
    static func answer(_ want: Want, index: ReconciliationIndex) -> ReconciliationAnswer {
        var answer = ReconciliationAnswer()
        answer.send = want.keys.prefix(Want.countMax).filter { index.version(of: $0) != nil }
        return answer
    }

    /// Lists the items of a range. If a leaf has more items than fit into a record, only a part of them is
    /// listed. So a list of exactly `Items.countMax` covers only the keys from its first to its last.
    private static func list(_ range: TreeRange, index: ReconciliationIndex, rotation: Int) -> Items {
        var hashes = index.items(in: range)
        if hashes.count > Items.countMax {
            let windows = (hashes.count + Items.countMax - 1) / Items.countMax
            let window = Self.positive(rotation) % windows
            let start = min(window * Items.countMax, hashes.count - Items.countMax)
            hashes = Array(hashes[start..<start + Items.countMax])
        }
        return Items(range: range, hashes: hashes)
    }

    /// Adds the contents that the peer lacks or has in another version.
    /// - Parameter told: what the peer has in this range, ordered by key.
    private static func send(
        contentsOf range: TreeRange, index: ReconciliationIndex, rotation: Int, unless told: [ItemHash],
        into answer: inout ReconciliationAnswer
    ) {
        guard answer.send.count < Self.sendMax else { return }
        var covered = range.firstKey...range.lastKey
        if told.count >= Items.countMax, let first = told.first, let last = told.last {
            covered = first.key...last.key
        }
        index.forEachItem(in: range, from: Self.positive(rotation)) { item in
            guard covered.contains(item.key), !Self.contains(item, in: told) else { return true }
            answer.send.append(item.key)
            return answer.send.count < Self.sendMax
        }
    }

    private static func contains(_ item: ItemHash, in sorted: [ItemHash]) -> Bool {
        var low = 0
        var high = sorted.count
        while low < high {
            let middle = (low + high) / 2
            if sorted[middle].key < item.key { low = middle + 1 } else { high = middle }
        }
        return low < sorted.count && sorted[low] == item
    }

    private static func positive(_ rotation: Int) -> Int { rotation & Int.max }
}
