import DequeModule
import GossipCore

/// The registers that say who holds each shard, as one coordinator reads and writes them. Each has at most one change under way.
struct SlotRegisters: Sendable {
    private struct Block: Sendable {
        /// The register's value; nil until it was read under this term, and after an unknown outcome.
        var standing: SlotBlock?
        var isAsked = false
        var isQueued = false
    }

    /// How many registers may have a change under way.
    private static let askedMax = 64

    private let term: UInt64
    private var blocks: [Block] = []
    private var unreadCount = 0
    /// Registers that may have to be written, the most urgent first.
    private var queue: Deque<Int> = []
    private var askedCount = 0

    init(term: UInt64) { self.term = term }

    var isRead: Bool { unreadCount == 0 }

    /// nil while its register is not read.
    subscript(shard: Int) -> ShardSlot? {
        blocks[shard / SlotBlock.shards].standing?.slots[shard % SlotBlock.shards]
    }

    mutating func addBlock() {
        blocks.append(Block())
        unreadCount += 1
        enqueue((blocks.count - 1) * SlotBlock.shards)
    }

    /// The slot of this shard may have to be written.
    mutating func enqueue(_ shard: Int) {
        let block = shard / SlotBlock.shards
        if !exchange(&blocks[block].isQueued, with: true) { queue.append(block) }
    }

    /// Moves the register of a shard to the front of the queue, because a bot waits for it to be read.
    mutating func hurry(_ shard: Int) {
        let block = shard / SlotBlock.shards
        guard blocks[block].standing == nil, !blocks[block].isAsked, queue.first != block else { return }
        queue.removeAll { $0 == block }
        queue.prepend(block)
        blocks[block].isQueued = true
    }

    /// The changes that read registers, or make them agree with the grants.
    /// - Parameter slot: the contents that a shard's slot should have; nil to leave it.
    mutating func proposals(_ slot: (Int) -> ShardSlot?) -> [(block: Int, change: RegisterChange)] {
        var found: [(block: Int, change: RegisterChange)] = []
        while askedCount < Self.askedMax, let block = queue.popFirst() {
            blocks[block].isQueued = false
            guard !blocks[block].isAsked else { continue }
            if let standing = blocks[block].standing {
                var wanted = standing
                wanted.slots = standing.slots.enumerated().map { slot(block * SlotBlock.shards + $0) ?? $1 }
                guard wanted != standing else { continue }
                found.append((block, standing.replaced(by: wanted)))
            } else {
                found.append((block, SlotBlock.stamp(term)))
            }
            blocks[block].isAsked = true
            askedCount += 1
        }
        return found
    }

    /// - Returns: the register's slots; none where the outcome is unknown, or it is another coordinator's now.
    mutating func decided(_ block: Int, _ outcome: Outcome) -> [ShardSlot] {
        guard blocks.indices.contains(block), exchange(&blocks[block].isAsked, with: false) else { return [] }
        askedCount -= 1
        if blocks[block].standing.take() != nil { unreadCount += 1 }
        enqueue(block * SlotBlock.shards)
        guard case .decided(let value) = outcome,
            let standing = value.map({ SlotBlock(encoded: $0) }) ?? SlotBlock(term: term),
            standing.term == term
        else { return [] }
        blocks[block].standing = standing
        unreadCount -= 1
        return standing.slots
    }
}
