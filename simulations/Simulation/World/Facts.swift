/// Counts of what happened in a run. They show whether the faults that it is about really occurred.
package struct Facts: Sendable, Hashable {
    package var events: UInt64 = 0
    package var sent: UInt64 = 0
    package var sentBytes: UInt64 = 0
    package var delivered: UInt64 = 0
    package var lost: UInt64 = 0
    package var blocked: UInt64 = 0
    package var duplicated: UInt64 = 0
    package var corrupted: UInt64 = 0
    package var truncated: UInt64 = 0
    package var replayed: UInt64 = 0
    /// Datagrams of a hostile member.
    package var forged: UInt64 = 0
    /// Starts with the group key of another mesh.
    package var foreignKeys: UInt64 = 0
    /// Datagrams to an address where no host listens.
    package var unheard: UInt64 = 0
    /// Datagrams that a paused host had no room for.
    package var overflowed: UInt64 = 0
    package var starts: UInt64 = 0
    package var crashes: UInt64 = 0
    package var pauses: UInt64 = 0
    package var disksLost: UInt64 = 0
    package var disksRolledBack: UInt64 = 0
    package var clones: UInt64 = 0
    package var leaves: UInt64 = 0
    package var forgets: UInt64 = 0
    package var clockSteps: UInt64 = 0
    /// Clock steps of more than the lifetime of a tombstone.
    package var clockYears: UInt64 = 0
    package var addressChanges: UInt64 = 0
    package var keyRotations: UInt64 = 0
    /// The highest epoch of any voter set.
    package var voterSets: UInt64 = 0
    package var registrations: UInt64 = 0
    package var numbersGiven: UInt64 = 0
    package var beats: UInt64 = 0
    package var beatsUnknown: UInt64 = 0
    /// How often an observer called a healthy member dead.
    package var falseDeaths: UInt64 = 0
    /// How often an observer suspected a healthy member.
    package var falseSuspicions: UInt64 = 0

    package init() {}

    /// Datagrams that the network changed, repeated or replayed.
    package var tampered: UInt64 { duplicated + corrupted + truncated + replayed }
}

extension Facts {
    package mutating func add(_ other: Facts) {
        for count in Self.all { self[keyPath: count.path] += other[keyPath: count.path] }
    }

    /// All counts above zero, as text.
    package var summary: String {
        Self.all.filter { self[keyPath: $0.path] > 0 }.map { "\($0.name) \(self[keyPath: $0.path])" }
            .joined(separator: ", ")
    }

    private static var all: [(name: String, path: WritableKeyPath<Facts, UInt64>)] {
        [
            ("events", \.events), ("sent", \.sent), ("bytes", \.sentBytes), ("delivered", \.delivered),
            ("lost", \.lost), ("blocked", \.blocked), ("duplicated", \.duplicated),
            ("corrupted", \.corrupted), ("truncated", \.truncated), ("replayed", \.replayed),
            ("forged", \.forged), ("foreign keys", \.foreignKeys), ("without a receiver", \.unheard),
            ("overflowed", \.overflowed), ("starts", \.starts),
            ("crashes", \.crashes), ("pauses", \.pauses), ("disks lost", \.disksLost),
            ("disks rolled back", \.disksRolledBack), ("clones", \.clones), ("leaves", \.leaves),
            ("forgets", \.forgets),
            ("clock steps", \.clockSteps), ("clock steps of months", \.clockYears),
            ("address changes", \.addressChanges),
            ("key rotations", \.keyRotations), ("voter sets", \.voterSets),
            ("registrations", \.registrations),
            ("numbers given", \.numbersGiven),
            ("beats", \.beats),
            ("beats of unknown bots", \.beatsUnknown), ("false deaths", \.falseDeaths),
            ("false suspicions", \.falseSuspicions),
        ]
    }
}
