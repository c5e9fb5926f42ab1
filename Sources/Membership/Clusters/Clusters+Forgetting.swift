import GossipCore

// Clusters that are gone for good.
//
// A forgotten cluster is shown nowhere, and counts for nothing. Its registration stays in the map without its details, so
// that all nodes forget it. Its number stays taken (INV-1, INV-2). If a bot registers again under its identity, it gets
// that number back, as long as `Retention` keeps it.
extension Clusters {
    /// Clusters that are not forgotten, and identities whose numbers are remembered.
    static let identitiesMax = 25_000
    /// With the forgotten ones that wait for `Retention`. They fit into one host's share of the map.
    static let registrationsMax = 30_000
    /// A cluster that is down for less still counts against `Settings.clustersMax`.
    private static let recentMilliseconds: UInt64 = 3_600_000
    static let dayMilliseconds: UInt64 = 86_400_000
    /// How often a node looks for clusters that are down for too long.
    static let sweepPeriod = Instant.Span.seconds(3_600)

    /// `POST /v1/clusters/{identity}/forget`, at any node.
    func forget(_ id: RequestID, cluster name: String, into effects: inout Effects) {
        guard let index = shown(name) else { return effects.append(.answer(id, .forget(.notFound))) }
        guard state(index).downReason != nil else {
            return effects.append(.answer(id, .forget(.stillAlive)))
        }
        forget(index, into: &effects)
        effects.append(.answer(id, .forget(.forgotten)))
    }

    /// Notes whether a cluster's bot is without a shard. A cluster that goes down like that is retired.
    ///
    /// It is written at once, because the node may stop together with the bot. If another node was the home, the next heartbeat
    /// moves the cluster back.
    func mark(_ identity: String, isIdle: Bool, into effects: inout Effects) {
        guard let index = shown(identity), self[index].entry.block == nil else { return }
        var entry = self[index].entry
        entry.isIdle = isIdle
        // This alone is not worth a move to another home.
        if isHome(index), state(index) == .up { entry.usesPool = true }
        guard entry != self[index].entry else { return }
        entry.isDown = state(index).downReason != nil
        put(entry, of: self[index].identity, into: &effects)
    }

    /// Forgets a cluster again, if its registration comes from a node that missed that it was forgotten.
    ///
    /// A clock that is weeks behind makes a new registration look as old. Its home then writes it again, as it does
    /// whenever another node calls a cluster down that it hears.
    /// - Parameter horizon: `Retention.settledHorizon`.
    /// - Returns: whether it did.
    func forgetIfRevived(_ entry: Entry, horizon: UInt64, into effects: inout Effects) -> Bool {
        guard let identity = RegistrationEntry.identity(of: entry.key),
            let registration = RegistrationEntry(decoding: entry.payload), !registration.isForgotten
        else { return false }
        // A home that returns, and reaches nobody for the time to live, writes its clusters down under a new stamp.
        let isSilent = registration.isDown && !registration.isReservation
        let isRevived =
            if let known = index(of: identity).map({ self[$0].entry }) {
                known.isForgotten && isSilent && registration.lastSeen <= known.lastSeen
            } else {
                entry.stamp.ticks <= horizon
                    || isSilent && registration.lastSeen < Stamp(ticks: horizon, writer: own).wall
            }
        if isRevived { forget(identity, registration, into: &effects) }
        return isRevived
    }

    private func forget(_ index: Int, into effects: inout Effects) {
        forget(self[index].identity, self[index].entry, into: &effects)
    }

    private func forget(_ identity: ClusterIdentity, _ former: RegistrationEntry, into effects: inout Effects)
    {
        let entry = RegistrationEntry(
            fleet: former.fleet, isDown: true, since: former.since, lastSeen: former.lastSeen, version: "",
            scrapeTarget: "", leases: nil, isForgotten: true)
        put(entry, of: identity, into: &effects)
    }

    /// Forgets the clusters that are down for longer than `Settings.retentionDays`. Each has one node that does this: its
    /// home, or if that is gone, the living node with the lowest id.
    /// - Parameter time: by most clocks of the mesh.
    mutating func sweepIfDue(
        at now: Instant, _ time: @autoclosure () -> WallTime, into effects: inout Effects
    ) {
        guard let due = sweepAt, due <= now else { return }
        sweepAt = now + Self.sweepPeriod
        sweep(at: time(), into: &effects)
    }

    private func sweep(at wall: WallTime, into effects: inout Effects) {
        let patience = UInt64(max(0, settings.retentionDays)) * Self.dayMilliseconds
        let isLowest = homes.isLowest(own)
        for index in all where !self[index].entry.isForgotten {
            guard let age = downMilliseconds(index, at: wall), age > patience else { continue }
            if homes.isHere(self[index].home) ? isHome(index) : isLowest { forget(index, into: &effects) }
        }
    }

    /// Whether a new identity may register. Clusters that are down for long do not count, so that invented names do not
    /// keep real bots out.
    func hasRoom(at wall: WallTime) -> Bool {
        guard shownCount < Self.identitiesMax, self.count < Self.registrationsMax else { return false }
        guard settings.clustersMax > 0, shownCount >= settings.clustersMax else { return true }
        let count = all.count { index in
            guard !self[index].entry.isForgotten else { return false }
            return downMilliseconds(index, at: wall).map { $0 < Self.recentMilliseconds } ?? true
        }
        return count < settings.clustersMax
    }

    /// For how long a cluster has been down at least; nil if it is not down.
    private func downMilliseconds(_ index: Int, at wall: WallTime) -> UInt64? {
        guard case .down(_, let since) = state(index) else { return nil }
        if let since {
            let age = wall.age(of: since)
            // Longer than there are Discord bots: a clock was wrong.
            return age < 10 * 365 * Self.dayMilliseconds ? age : 0
        }
        // Its home was gone before this node started. Until then, the home wrote down a heartbeat of each day.
        let age = wall.age(of: self[index].entry.lastSeen)
        return age - min(age, Self.dayMilliseconds)
    }
}
