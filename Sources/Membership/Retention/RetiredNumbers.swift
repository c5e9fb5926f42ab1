import GossipCore

/// The numbers whose holders the mesh no longer remembers. They stay taken, at one bit each.
///
/// ```
///  key:      fleet, UTF-8 | block 4, big-endian | the first 8 bytes of the bitmap's hash
///  payload:  attestation 96 | bitmap 512: number = 4,096 * block + bit
/// ```
/// The union of all entries counts, and an entry is obsolete once another contains it. So voters need no ballot to write one.
struct RetiredNumbers: Sendable {
    static let space = Keyspace(rawValue: 197)

    private struct Block: Hashable {
        var fleet: FleetName
        var index: UInt32
    }

    private static let bitmapBytes = 512
    private static let blockSize = UInt32(bitmapBytes * 8)
    private static let hashBytes = 8

    /// Usually one for each block. None contains another.
    private var bitmaps: [Block: [[UInt8]]] = [:]
    private(set) var highest: [FleetName: UInt32] = [:]

    func contains(_ key: NumberKey) -> Bool {
        let (index, bit) = key.number.value.quotientAndRemainder(dividingBy: Self.blockSize)
        return bitmaps[Block(fleet: key.fleet, index: index)]?.contains { Self.has(bit, $0) } ?? false
    }

    mutating func take(_ entry: Entry) {
        guard let (block, bitmap) = Self.decode(entry), !supersedes(entry),
            let last = (0..<Self.blockSize).last(where: { Self.has($0, bitmap) })
        else { return }
        bitmaps[block] = bitmaps[block, default: []].filter { !Self.covers(bitmap, $0) } + [bitmap]
        highest[block.fleet] = max(highest[block.fleet] ?? 0, block.index * Self.blockSize + last)
    }

    func supersedes(_ entry: Entry) -> Bool {
        guard let (block, bitmap) = Self.decode(entry) else { return false }
        return bitmaps[block]?.contains { $0 != bitmap && Self.covers($0, bitmap) } ?? false
    }

    /// The entries that also retire these numbers, without their attestations.
    func entries(adding keys: [NumberKey]) -> [(key: EntryKey, content: [UInt8])] {
        let blocks = Dictionary(grouping: keys) {
            Block(fleet: $0.fleet, index: $0.number.value / Self.blockSize)
        }
        let entries = blocks.map { block, keys -> (key: EntryKey, content: [UInt8]) in
            let empty = [UInt8](repeating: 0, count: Self.bitmapBytes)
            var bitmap = bitmaps[block, default: []].reduce(empty) { zip($0, $1).map(|) }
            for key in keys {
                let bit = Int(key.number.value % Self.blockSize)
                bitmap[bit / 8] |= 1 << (bit % 8)
            }
            let name =
                block.fleet.utf8 + block.index.networkBytes + Blake2b256.hash(bitmap).prefix(Self.hashBytes)
            return (EntryKey(space: Self.space, bytes: name), bitmap)
        }
        return entries.sorted { $0.key < $1.key }
    }

    private static func has(_ bit: UInt32, _ bitmap: [UInt8]) -> Bool {
        bitmap[Int(bit / 8)] & 1 << (bit % 8) != 0
    }

    private static func covers(_ outer: [UInt8], _ inner: [UInt8]) -> Bool {
        zip(outer, inner).allSatisfy { $1 & ~$0 == 0 }
    }

    private static func decode(_ entry: Entry) -> (Block, [UInt8])? {
        guard entry.key.space == space else { return nil }
        let name = entry.key.bytes.dropLast(hashBytes)
        let bitmap = Array(entry.payload.dropFirst(Attestation.byteCount).prefix(bitmapBytes))
        guard name.count > 4, bitmap.count == bitmapBytes,
            let fleet = FleetName(utf8: Array(name.dropLast(4)))
        else { return nil }
        let index = UInt32(networkBytes: name.suffix(4))
        return index < Limits.numberMax / blockSize ? (Block(fleet: fleet, index: index), bitmap) : nil
    }
}
