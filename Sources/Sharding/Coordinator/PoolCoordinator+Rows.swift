import GossipCore

/// The table of the pool, as other nodes are told it.
extension PoolCoordinator {
    /// The keys of the rows that changed since the last call, ascending.
    /// - Parameter all: whether to include every row, for a reader that begins anew within a term.
    mutating func takeChanges(all: Bool) -> [Int] {
        if all {
            changed.formUnion(
                [ShardRow.poolKey] + ShardRow.loadKeys(for: nodeLoads.count)
                    + ShardRow.standbyKeys(for: standbyPlaces.count)
                    + (0..<leases.reach).filter { leases[$0] != nil })
        }
        if changed.contains(ShardRow.poolKey) {
            placePages = max(
                placePages, (supervisor.health.sparePlaces.count - 1) / PoolHealth.sparePlacesMax)
            changed.formUnion(ShardRow.poolKey - placePages..<ShardRow.poolKey)
        }
        defer { changed.removeAll(keepingCapacity: true) }
        return changed.sorted()
    }

    /// The present row of a shard, or of the pool.
    func row(_ key: Int, _ record: PoolRecord?, at moment: Moment) -> ShardRow {
        if case let page = ShardRow.standbyKey - key, page >= 0 {
            return .standbys(
                page: page,
                Array(standbyPlaces.dropFirst(page * StandbyPlace.pageSize).prefix(StandbyPlace.pageSize)))
        }
        if case let page = ShardRow.loadKey - key, page >= 0 {
            return .loads(
                page: page, Array(nodeLoads.dropFirst(page * NodeLoad.pageSize).prefix(NodeLoad.pageSize)))
        }
        if key < ShardRow.poolKey {
            return .places(page: ShardRow.poolKey - key, places(on: ShardRow.poolKey - key))
        }
        guard key != ShardRow.poolKey else {
            var discord = record?.discord
            // Include the identifies that this coordinator took and has not given out yet.
            if let left = pacer.left { discord?.identifiesLeft = left }
            let progress = resize.progress(leases)
            let idleSince = idleMilliseconds(at: moment.now).map {
                WallTime(milliseconds: moment.wall.milliseconds - min(moment.wall.milliseconds, $0))
            }
            var health = supervisor.health
            health.hasGrownInVain = record?.growthTrial?.hasFailed == true
            health.isAtRestLimit = restShares.isExhausted
            (health.guilds, health.sparePlaces) = (guildTotal, places(on: 0))
            return .pool(
                PoolSummary(
                    size: size, term: term, discord: discord, resize: progress, idleSince: idleSince,
                    health: health, lastRelease: lastRelease))
        }
        guard key < leases.reach, let lease = leases[key],
            lease.phase != .granting || lease.seat.beginsAt > 0
        else {
            return .free(shard: key)
        }
        var holding = ShardHolding(lease, at: moment)
        (holding.report.need, holding.report.hostLoad) = (need(of: lease), nil)
        holding.count = resize.counts.count(of: lease.session)
        holding.isFormer = holding.count != resize.counts.current
        // A bot that crashes right after READY would look connected until it is silent, again and again.
        if lease.health.hasJustConnected, supervisor.backoff.hasRestarted(key) {
            holding.report.gateway = .starting
        }
        return .held(holding)
    }

    private func places(on page: Int) -> [PoolHealth.SparePlace] {
        Array(
            supervisor.health.sparePlaces.dropFirst(page * PoolHealth.sparePlacesMax).prefix(
                PoolHealth.sparePlacesMax))
    }

    func idleMilliseconds(at now: Instant) -> UInt64? {
        idle.map { $0.milliseconds + UInt64(max(0, (now - $0.at).nanoseconds / 1_000_000)) }
    }

    /// Notes whether bots hold shards.
    mutating func watchUse(at now: Instant) {
        if leases.isHeld {
            wasHeld = true
            guard idle != nil else { return }
            idle = nil
        } else {
            guard wasHeld, idle == nil else { return }
            idle = (0, now)
        }
        changed.insert(ShardRow.poolKey)
    }
}
