import GossipCore

/// The numbers in a state directory of schema 1, which had no voters. A proposer puts their holders on the fleet's roll
/// first and in order, so each gets its number again.
struct InheritedNumbers: Sendable {
    /// As `NumberKey.space`, without the attestation.
    private static let space = Keyspace(rawValue: 129)

    private var holders: [FleetName: [UInt32: ClusterIdentity]] = [:]

    init(_ stored: [Entry] = []) {
        let blank = [UInt8](repeating: 0, count: Attestation.byteCount)
        // Only schema 1 stored them unsigned. Any member could have sent a signed one.
        for entry in stored where entry.key.space == Self.space && entry.proof.isEmpty {
            guard let key = NumberKey(EntryKey(space: NumberKey.space, bytes: entry.key.bytes)),
                key.number.value <= Ledger.queueMax
            else { continue }
            holders[key.fleet, default: [:]][key.number.value] = NumberKey.identity(
                decoding: blank + entry.payload)
        }
    }

    /// The holders from number 1 on; empty once the voters have given as many. A gap gets a placeholder, and stays taken.
    func roll(of fleet: FleetName, given: ClusterNumber?) -> [ClusterIdentity] {
        guard let known = holders[fleet], let highest = known.keys.max(), given?.value ?? 0 < highest else {
            return []
        }
        var seen: Set<ClusterIdentity> = []
        return (1...highest).compactMap { number in
            known[number].flatMap { seen.insert($0).inserted ? $0 : nil }
                ?? ClusterIdentity("unused #\(number)")
        }
    }
}
