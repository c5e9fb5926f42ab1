/// A numbered list of distinct items that only grows, as far as one node knows it to be decided. It is stored
/// in write-once registers, its slots, each of which holds a run of items.
///
/// One rule makes it the same list for all nodes: a proposer writes a slot only when it knows that all slots
/// before it are decided, and only with items that are in none of them. So the slots are decided in order
/// (INV-2). An item is in one slot at most, and its place in the list is its number for ever (INV-1).
///
/// Once the items are safely stored elsewhere, a proposer may end the *lap* with a slot that has none. The list then goes on in
/// slot 0, over the old values. Each value names its first number, and only a higher one replaces it. So no number is
/// decided twice, however far behind a proposer is.
package struct Roll: Sendable {
    /// The register of slot 0.
    package let register: RegisterKey
    /// The highest number of the laps before this one.
    package private(set) var base: UInt32 = 0
    /// The `base` at which the lap was last read anew.
    private var rereadBase: UInt32?
    /// The items of this lap.
    package private(set) var items: [[UInt8]] = []
    /// The number of each item. It is only looked up.
    private var numbers: [[UInt8]: UInt32] = [:]
    /// The first slot that is not known to be decided.
    package private(set) var slot: UInt32 = 0

    /// - Parameter register: names the list. Its index does not matter.
    package init(register: RegisterKey) { self.register = register.at(0) }

    /// The number of an item, from 1; nil if it has none.
    package func number(of item: [UInt8]) -> UInt32? { numbers[item] }

    package var nextRegister: RegisterKey { register.at(slot) }

    package var highest: UInt32 { base + UInt32(items.count) }

    /// The change that ends this lap; nil if the lap is empty.
    package var endOfLap: RegisterChange? { slot == 0 ? nil : write(Slot(first: highest + 1, items: [])) }

    /// Whether a value in the next slot is left from an earlier lap, so that the slot counts as empty.
    package func isLeftOver(_ value: [UInt8]) -> Bool { Self.isLeftOver(value, base: base) }

    private static func isLeftOver(_ value: [UInt8], base: UInt32) -> Bool {
        (try? Slot(decoding: value)).map { $0.first - 1 + UInt32($0.items.count) <= base } ?? false
    }

    private func write(_ run: Slot) -> RegisterChange {
        let (base, next) = (base, run.encoded())
        return RegisterChange { $0.map { Self.isLeftOver($0, base: base) } ?? true ? next : nil }
    }

    /// Takes the value that was decided for the next slot, also if it ends the lap or belongs to a later one.
    /// - Returns: false if the list is damaged.
    package mutating func follow(_ value: [UInt8]) -> Bool {
        guard let run = try? Slot(decoding: value) else { return false }
        if run.first > highest + 1, slot > 0 {
            // Slot 0 tells where the later lap began. If there is none, this is a gap.
            guard rereadBase != base else { return false }
            rereadBase = base
            beginLap(after: base)
            return true
        }
        if run.items.isEmpty, run.first == highest + 1, slot > 0 {
            beginLap(after: highest)
            return true
        }
        if run.first > highest + 1 { beginLap(after: run.first - 1) }
        return take(value)
    }

    private mutating func beginLap(after number: UInt32) {
        (base, slot, items, numbers) = (number, 0, [], [:])
    }

    /// The change that fills the next slot with those of `wanted` that have no number, in order, as many as
    /// fit.
    /// - Returns: nil if all have a number.
    package func change(adding wanted: some Sequence<[UInt8]>) -> RegisterChange? {
        var run = Slot(first: highest + 1, items: [])
        var seen: Set<[UInt8]> = []
        for item in wanted where numbers[item] == nil && !item.isEmpty && !seen.contains(item) {
            guard run.bytes + Slot.bytes(of: item) <= Limits.registerBytesMax,
                run.first + UInt32(run.items.count) < Limits.numberMax
            else { break }
            seen.insert(item)
            run.items.append(item)
        }
        return run.items.isEmpty ? nil : write(run)
    }

    /// Takes the value that was decided for the next slot.
    /// - Returns: false if the value does not continue this list. A node that follows the rule never writes
    ///   such a value.
    package mutating func take(_ value: [UInt8]) -> Bool {
        guard let run = try? Slot(decoding: value), run.first == highest + 1, !run.items.isEmpty,
            run.items.allSatisfy({ numbers[$0] == nil }), Set(run.items).count == run.items.count
        else { return false }
        for item in run.items {
            items.append(item)
            numbers[item] = highest
        }
        slot += 1
        return true
    }

    /// Reads the value of a single slot.
    /// - Returns: its items, and the number of the first one; nil if it is no slot.
    package static func run(_ value: [UInt8]) -> (first: UInt32, items: [[UInt8]])? {
        (try? Slot(decoding: value)).map { ($0.first, $0.items) }
    }

    /// The values of all slots, from slot 0 on, of a list with these items. The items must be distinct.
    package static func slots(of items: [[UInt8]], in register: RegisterKey) -> [RegisterKey: [UInt8]] {
        var roll = Roll(register: register)
        var slots: [RegisterKey: [UInt8]] = [:]
        while let value = roll.change(adding: items.dropFirst(roll.items.count))?.apply(nil) {
            slots[roll.nextRegister] = value
            guard roll.take(value) else { break }
        }
        return slots
    }

    /// `format 1 | first number varint | items, each: length varint, bytes`. A slot without items ends a lap.
    private struct Slot: WireValue {
        static let format: UInt8 = 1
        var first: UInt32
        var items: [[UInt8]]

        init(first: UInt32, items: [[UInt8]]) {
            self.first = first
            self.items = items
        }

        var bytes: Int {
            var meter = WireMeter()
            write(to: &meter)
            return meter.count
        }

        static func bytes(of item: [UInt8]) -> Int {
            var meter = WireMeter()
            meter.bytes(item)
            return meter.count
        }

        func write(to sink: inout some WireSink) {
            sink.byte(Self.format)
            sink.varint(UInt64(first))
            for item in items { sink.bytes(item) }
        }

        init(from reader: inout WireReader) throws(WireError) {
            guard try reader.byte() == Self.format else { throw .value }
            first = UInt32(try reader.count(max: Int(Limits.numberMax)))
            guard first > 0 else { throw .value }
            items = []
            while reader.remaining > 0 { items.append(try reader.bytes(max: Limits.registerBytesMax)) }
            guard items.allSatisfy({ !$0.isEmpty }) else { throw .value }
        }
    }
}
