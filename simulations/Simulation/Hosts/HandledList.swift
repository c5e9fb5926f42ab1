import Sharding

/// The list of events that a holder has handled, as docs/reference/channel.md specifies it. A value is a part at the standby.
/// Times are milliseconds.
struct HandledList {
    /// The arrival of an event without a time.
    struct Sighting {
        var guild: Int
        var key: UInt32
        var subject: UInt32
        var arrival: Int
        /// No other session has received this event before then.
        var earliest: Int
    }

    /// Smaller numbers are ages.
    static let keyMin: UInt32 = 128
    /// How long Discord may take to deliver an event to a session.
    static let lateSpan = 5_000
    /// How much later than its holder a standby may read an event: longer than the watchdog lets a loop block.
    static let skewSpan = 15_000
    /// A standby can tell by its clock alone that an older event was handled.
    private static let recentSpan = skewSpan + 2 * lateSpan

    let shard: Int
    let from: UInt64
    /// The keys of the messages from `from` on that the holder has handled.
    let messages: Set<UInt32>
    private let hasOnlySubjects: Bool
    /// Those that no event here has matched yet, with their arrival at the holder.
    private var entries: [(name: UInt32, arrival: Int)] = []
    private let completeAfter: Int

    /// Writes the newest keys behind their ages. If some are left out, the first age is the newest of those.
    static func write(_ sightings: [Sighting], limit: Int, at now: Int) -> (keys: [UInt32], isPartial: Bool) {
        var keys: [UInt32] = []
        for each in sightings.reversed() {
            let age = UInt32((now - each.arrival) / 1_000)
            let longer = [age, each.key] + keys.dropFirst(keys.first == age ? 1 : 0)
            guard longer.count < limit else { return ([age] + keys, true) }
            keys = longer
        }
        return ([keyMin - 1] + keys, false)
    }

    /// The time from which all messages fit a list. Other recent events come first, because only their keys protect them.
    static func listableFrom(_ times: [UInt64], _ sightings: [Sighting], limit: Int, at now: Int) -> UInt64 {
        let recent = sightings.filter { now - $0.arrival < recentSpan }
        let room = limit - write(recent, limit: limit, at: now).keys.count
        return (times.sorted(by: >).dropFirst(room).first ?? 0) + 1
    }

    init(_ part: HandledEvents, at now: Int) {
        let firstAge = part.keys.firstIndex { $0 < Self.keyMin }
        (shard, from, hasOnlySubjects) = (part.shard, part.from, firstAge == nil)
        messages = Set(part.keys.prefix(firstAge ?? 0))
        completeAfter = part.isPartial ? firstAge.map { now - 1_000 * Int(part.keys[$0]) } ?? .max : .min
        var arrival = Int.max
        for word in part.keys.dropFirst(firstAge ?? 0) {
            if word < Self.keyMin {
                arrival = now - 1_000 * Int(word)
            } else {
                entries.append((word, arrival))
            }
        }
    }

    /// Each entry matches once, the oldest first.
    /// - Returns: whether the holder has handled this event.
    mutating func match(_ sighting: Sighting) -> Bool {
        let name = name(of: sighting)
        let place = entries.firstIndex { $0.name == name && $0.arrival >= sighting.earliest }
        if let place { entries.remove(at: place) }
        return place != nil
    }

    /// Takes all events so far in the holder's guilds.
    /// - Returns: whether the holder has handled each of `held`.
    mutating func matchAll(passed: [Sighting], held: [Sighting]) -> [Bool] {
        let middle = passed.count + middle(of: held)
        var results: [Bool] = []
        for (index, each) in (passed + held).enumerated() {
            let mayBeLeftOut =
                index < middle && max(each.earliest, each.arrival - Self.skewSpan) <= completeAfter
            let isLeftOut = mayBeLeftOut && each.arrival < completeAfter
            results.append(isLeftOut || match(each) || mayBeLeftOut)
        }
        return results.suffix(held.count)
    }

    /// The index from which `held` has half of the list's events. The other half allows for another order.
    private func middle(of held: [Sighting]) -> Int {
        var (index, unseen) = (held.count, entries.map(\.name))
        while index > 0, 2 * unseen.count > entries.count {
            index -= 1
            if let place = unseen.firstIndex(of: name(of: held[index])) { unseen.remove(at: place) }
        }
        return index
    }

    private func name(of sighting: Sighting) -> UInt32 { hasOnlySubjects ? sighting.subject : sighting.key }
}
