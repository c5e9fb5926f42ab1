import GossipCore

/// How far a pool can grow on its present hosts, if all of it runs under `exec --processes`. All counts are of shards.
package struct HostRoom: Hashable, Sendable {
    /// The places that the running processes take, also those that their clusters do not fill.
    package var taken = 0
    /// The places of the further processes that `--processes` and `--max-processes` allow.
    package var free = 0
    /// The shards whose programs cannot take part in a joint switch.
    package var withoutSteps = 0

    /// How many shards the pool can have after a resize. In a joint switch, all new processes run beside the former ones.
    package func shardsMax(isJoint: Bool) -> Int { isJoint ? free : taken + free }
}

extension HostRoom {
    /// - Returns: nil without processes, or if one runs in another way.
    init?(_ leases: LeaseTable, _ spares: [Spare]) {
        var sizes: [ProcessID: Int] = [:]
        let running = (0..<leases.reach).compactMap { leases[$0] }.filter {
            $0.phase == .held || $0.phase == .granting
        }
        guard running.contains(where: { $0.report.cluster != 0 }) else { return nil }
        for lease in running {
            guard lease.report.cluster != 0 || !lease.seat.hasBeaten else { return nil }
            sizes[lease.grant.process, default: 0] += 1
            withoutSteps += lease.hasSteps ? 0 : 1
        }
        let size = spares.compactMap(\.claim?.size).min() ?? sizes.values.max() ?? 1
        taken = min(sizes.values.reduce(0) { $0 + max($1, size) }, PoolSize.shardsMax)
        // A host that gathers single shards does not tell its limit.
        let places = spares.map { spare in
            spare.claim.map { ($0.room + $0.laterRoom) * $0.size }
                ?? (spare.abilities.contains(.multiply) ? PoolSize.shardsMax : 1)
        }
        free = min(places.reduce(0, +), PoolSize.shardsMax)
    }

    /// `taken, free, without steps varint`
    func write(to writer: inout PayloadWriter) {
        for number in [taken, free, withoutSteps] { writer.varint(UInt64(number)) }
    }

    init?(from reader: inout PayloadReader) {
        for field in [\Self.taken, \.free, \.withoutSteps] {
            guard let number = reader.varint(max: UInt64(PoolSize.shardsMax)) else { return nil }
            self[keyPath: field] = Int(number)
        }
    }
}
