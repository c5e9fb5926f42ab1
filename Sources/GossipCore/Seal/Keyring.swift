/// The group keys of a node (docs/internals/protocol.md, Datagram). The label separates meshes that share a key by mistake. It is
/// authenticated, but never sent.
///
/// A change of the group key has three steps: install the new key, use it, drop the old one. Every node has to finish a
/// step before any node begins the next. Each step gives a new keyring, and repeating it does no harm.
package struct Keyring: Sendable {
    /// The first one seals, and all of them open. No two have the same hint.
    package let keys: [GroupKey]
    /// Keys that were dropped, the latest first. They still open datagrams, but only to tell their sender that the key has
    /// changed.
    package let former: [GroupKey]
    /// The hash of the key that this node took when the mesh last changed it, once that change was over here; else empty.
    package let settled: [UInt8]
    package let label: [UInt8]
    /// Version, hint and label, for each of `keys` and then of `former`.
    let additionalData: [[UInt8]]

    /// A change needs two keys. More are there if another change begins before the last one has ended.
    package static let keysMax = 8
    /// Nodes that were away while the key changed more often than this have to join anew.
    package static let formerMax = 8

    /// - Parameters:
    ///   - keys: at least one. Of several keys with the same hint, the first one counts.
    ///   - former: further ones than `formerMax` are left out.
    package init(keys: [GroupKey], former: [GroupKey] = [], settled: [UInt8] = [], label: [UInt8]) {
        precondition(!keys.isEmpty)
        var hints: Set<KeyHint> = []
        self.keys = keys.filter { hints.insert($0.hint).inserted }
        self.former = Array(former.filter { hints.insert($0.hint).inserted }.prefix(Self.formerMax))
        self.settled = settled
        self.label = label
        additionalData = (self.keys + self.former).map { key in
            [DatagramHeader.version] + key.hint.rawValue.networkBytes + label
        }
    }

    /// The key that seals.
    package var sealing: GroupKey { keys[0] }

    /// The place of a key in `keys`, or behind them if it is a former one.
    func place(of hint: KeyHint) -> Int? {
        keys.firstIndex { $0.hint == hint }
            ?? former.firstIndex { $0.hint == hint }.map { keys.count + $0 }
    }

    func key(at place: Int) -> GroupKey { place < keys.count ? keys[place] : former[place - keys.count] }

    /// Whether this key only opens datagrams of nodes that missed its end.
    package func isFormer(_ hint: KeyHint) -> Bool { former.contains { $0.hint == hint } }

    /// The keyring with `key` as its last one. It opens datagrams, but does not seal yet. In a full keyring, the oldest key
    /// that does not seal becomes a former one.
    package func installing(_ key: GroupKey) throws(KeyringError) -> Keyring {
        if let known = keys.first(where: { $0.hint == key.hint }) {
            guard known.digest == key.digest else { throw .hintTaken }
            return self
        }
        var (keys, former) = (keys, former)
        if keys.count >= Self.keysMax { former.insert(keys.remove(at: 1), at: 0) }
        return Keyring(keys: keys + [key], former: former, settled: settled, label: label)
    }

    /// The keyring that seals with the key of this hint.
    package func using(_ hint: KeyHint) throws(KeyringError) -> Keyring {
        guard let key = keys.first(where: { $0.hint == hint }) else { throw .unknownKey }
        return Keyring(
            keys: [key] + keys.filter { $0.hint != hint }, former: former, settled: settled, label: label)
    }

    /// The keyring at the end of a change: all keys but the one that seals are former ones.
    package func settling() -> Keyring {
        Keyring(
            keys: [sealing], former: keys.dropFirst() + former, settled: sealing.digest, label: label)
    }
}

/// Why a step of a change of keys is refused.
package enum KeyringError: Error, Hashable, Sendable {
    /// No key has this hint. Install it first.
    case unknownKey
    /// Another key has the same hint. The chance is one in four thousand million. Make a new key.
    case hintTaken
}
