extension EntryKey {
    /// The hash that names this key in reconciliation.
    package var keyHash: UInt64 {
        ReplicaHash.of(.entry, byteCount: 1 + bytes.count) { hash in
            hash.append(space.rawValue)
            hash.append(bytes)
        }
    }
}

extension Entry {
    /// The hash of this version. The map's fingerprint is the sum of these hashes.
    func versionHash(keyHash: UInt64) -> UInt64 {
        ReplicaHash.of(.entry, byteCount: 8 + 8 + 16 + payload.count) { hash in
            hash.append(keyHash)
            hash.append(stamp.ticks)
            hash.append(stamp.writer)
            hash.append(payload)
        }
    }

    /// Whether this entry replaces `other`, which has the same key. The later stamp wins, and of two equal
    /// stamps the greater payload, byte by byte. In a write-once space, the earlier stamp and the smaller
    /// payload win.
    ///
    /// This is a strict total order, and a merge takes its maximum. So merges are commutative, associative
    /// and idempotent (INV-7).
    func wins(over other: Entry) -> Bool {
        let (winner, loser) = key.space.isWriteOnce ? (other, self) : (self, other)
        return winner.stamp == loser.stamp
            ? loser.payload.lexicographicallyPrecedes(winner.payload)
            : loser.stamp < winner.stamp
    }
}
