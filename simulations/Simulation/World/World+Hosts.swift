import GossipCore
import Membership

#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

/// Starts, stops and drives hosts, as the agent does with NIO and SQLite.
extension World {
    mutating func start(_ index: Int) {
        guard !hosts[index].isUp else { return }
        hosts[index].boots += 1
        hosts[index].isPaused = false
        hosts[index].hasLeft = false
        let restored = hosts[index].disk.restored
        // The next incarnation is on the disk before the node uses it.
        let incarnation = hosts[index].disk.committed.incarnation.next
        hosts[index].disk.commit(.incarnation(incarnation))
        let host = hosts[index]
        let configuration = Configuration(
            name: host.name, region: host.region, gossip: host.advertised ?? host.address, http: nil,
            boot: BootID(high: random.next(), low: random.next()), incarnation: incarnation,
            timing: options.timing, keyring: host.hasForeignKey ? foreignKeyring : host.keyring ?? keyring,
            hasSeeds: host.seeds.map { !$0.isEmpty } ?? (options.seeds > 0), seed: random.next(),
            voting: VotingSettings(
                key: host.key, bootstrapExpect: host.expects ?? (founds(index) ? 1 : 0),
                lineage: lineage(for: index),
                mayVote: host.mayVote, timing: options.voting))
        let now = host.clock.monotonic(at: time)
        var settings = options.settings
        settings.featureLevel = host.level
        hosts[index].process = Process(
            Roster(settings: settings, configuration: configuration, restored: restored, now: now))
        hosts[index].wakeAt = .max
        facts.starts += 1
        if host.hasForeignKey { facts.foreignKeys += 1 }
        trace.record(.started, at: time, host: index, number: incarnation.number)
        trace.note("host \(index) is \(host.id), boot \(host.boots)", at: time)
        tally.started(index)
        hosts[index].claimedBefore = hosts[index].claimed
        claim(incarnation, by: index)
        checkers.started(index, id: host.id, incarnation: incarnation, at: time)
        queue.schedule(.resolved(host: Int32(index), boot: host.boots), at: time)
    }

    /// Whether a host founds the voters. The first one does, unless a host or a backup already knows of voters.
    private func founds(_ index: Int) -> Bool {
        index == 0 && hosts.allSatisfy { !$0.disk.hasRows && $0.process?.roster.node.voting.lineage == nil }
    }

    /// The mesh that a host may join: that of its seeds, as `init --join` writes it into the configuration.
    private func lineage(for index: Int) -> Lineage? {
        seeds(of: index).lazy.compactMap { self.hosts[$0].process?.roster.node.voting.lineage }.first
    }

    private func seeds(of index: Int) -> [Int] {
        (hosts[index].seeds ?? Array(hosts.indices.prefix(options.seeds))).filter { $0 != index }
    }

    /// Ends the process between two events. A random part of the current commit reaches the disk.
    mutating func crash(_ index: Int) {
        guard hosts[index].isUp else { return }
        hosts[index].disk.crash(written: random.below(8))
        stop(index)
        facts.crashes += 1
        trace.record(.crashed, at: time, host: index)
    }

    /// Removes the process, for any reason.
    mutating func stop(_ index: Int) {
        for slot in hosts[index].backlog { pool.release(slot) }
        hosts[index].backlog.removeAll()
        hosts[index].process = nil
        hosts[index].isPaused = false
        tally.stopped(index)
        checkers.stopped(index)
    }

    mutating func pause(_ index: Int, for span: Instant.Span) {
        guard hosts[index].isHealthy else { return }
        hosts[index].isPaused = true
        hosts[index].wasFaulty = true
        checkers.faulted()
        facts.pauses += 1
        trace.record(.paused, at: time, host: index)
        queue.schedule(.resume(host: Int32(index)), at: time + UInt64(span.nanoseconds))
    }

    mutating func resume(_ index: Int) {
        guard hosts[index].isUp, hosts[index].isPaused else { return }
        hosts[index].isPaused = false
        trace.record(.resumed, at: time, host: index)
        let backlog = hosts[index].backlog
        hosts[index].backlog.removeAll()
        for slot in backlog { deliver(slot) }
        input(.gossip(.wake), to: index)
    }

    mutating func wake(_ index: Int) {
        guard hosts[index].wakeAt == time else { return }
        hosts[index].wakeAt = .max
        guard hosts[index].isHealthy else { return }
        input(.gossip(.wake), to: index)
    }

    mutating func resolved(_ index: Int, boot: Int32) {
        guard hosts[index].isUp, hosts[index].boots == boot else { return }
        let isFirst = hosts[index].seeds?.first == index && hosts[index].expects == 0
        let addresses = seeds(of: index).map { hosts[$0].address }
        input(.gossip(.command(.seeds(addresses, isFirstSeed: isFirst))), to: index)
    }

    /// Passes an input to a host and carries out its outbox.
    mutating func input(_ input: RosterInput, to index: Int) {
        let now = hosts[index].clock.monotonic(at: time)
        let wall = hosts[index].clock.wall(at: time)
        if timedHost == index {
            let start = Self.processorTime()
            hosts[index].process?.roster.handle(input, at: now, wall: wall, into: &outbox)
            timedSpan += Self.processorTime() - start
        } else {
            hosts[index].process?.roster.handle(input, at: now, wall: wall, into: &outbox)
        }
        carryOut(index)
        scheduleWake(index)
    }

    /// The processor time of this thread.
    private static func processorTime() -> Duration {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }

    private mutating func scheduleWake(_ index: Int) {
        guard let deadline = hosts[index].process?.nextDeadline else { return }
        var due = hosts[index].clock.trueTime(of: deadline, after: time)
        guard due != .max else { return }
        due = max(due, time + 1) + hosts[index].slowness
        guard due < hosts[index].wakeAt else { return }
        hosts[index].wakeAt = due
        queue.schedule(.wake(host: Int32(index)), at: due)
    }

    private mutating func carryOut(_ index: Int) {
        checkers.handled(index, outbox: outbox, at: time)
        for datagram in outbox.gossip.datagrams {
            send(outbox.gossip.bytes[datagram.range], from: index, to: datagram.to)
        }
        for request in outbox.gossip.persist { persist(request, on: index) }
        let answers = outbox.answers
        let changes = outbox.changes
        outbox.removeAll()
        for change in changes { note(change, at: index) }
        for (request, answer) in answers { receive(answer, to: request, from: index) }
    }

    private mutating func note(_ change: Change, at index: Int) {
        if options.keepsChanges { changes.append((index, change)) }
        switch change {
        case .member(let record, let previous): note(record, previous: previous, at: index)
        case .clusterRegistered(let identity, _):
            if options.watchesClusters { clusterNews[identity, default: []].append(time) }
        case .votersChanged(let status):
            facts.voterSets = max(facts.voterSets, status.epoch?.number ?? 0)
        case .resolveSeeds: resolveSeeds(index)
        case .cloned(_, isLater: true): endCopy(index)
        case .keyring(let keyring):
            hosts[index].keyring = keyring
            input(.keyring(keyring), to: index)
        case .left: left(index)
        default: break
        }
    }

    private mutating func note(_ observed: MemberRecord, previous: MemberState?, at index: Int) {
        var record = observed
        tamper(with: &record, at: index)
        let subject = hostOfID[record.id] ?? -1
        trace.record(
            .member, at: time, host: index, other: subject,
            number: record.incarnation.number << 8 | UInt64(record.state.rawValue))
        trace.note(
            "host \(index) holds host \(subject) \(record.state)(\(record.incarnation.number))", at: time)
        if subject >= 0, subject != index, hosts[subject].id == record.id {
            let isHealthy = NoFalseDeath.isHealthy(hosts[subject], record: record)
            if isHealthy, record.state == .dead, previous != .dead {
                facts.falseDeaths += 1
                if !hosts[subject].wasFaulty { hosts[index].falseDeaths += 1 }
            }
            if isHealthy, record.state == .suspect, previous != .suspect { facts.falseSuspicions += 1 }
            tally.changed(observer: index, subject: subject, to: record.state, at: time)
        }
        if record.id == hosts[index].id { claim(record.incarnation, by: index) }
        check(record, observer: index, subject: subject)
    }

    private mutating func check(_ record: MemberRecord, observer: Int, subject: Int) {
        let isCurrent = subject >= 0 && hosts[subject].id == record.id
        checkers.changed(
            observer: observer, record: record, subject: isCurrent ? hosts[subject] : nil, at: time)
        guard options.mutant == .forgottenReturns, record.state == .forgotten else { return }
        var revived = record
        revived.state = .alive
        checkers.changed(
            observer: observer, record: revived, subject: isCurrent ? hosts[subject] : nil, at: time)
    }

    /// Records that a host used an incarnation. It also counts for the host whose id it has copied.
    mutating func claim(_ incarnation: Incarnation, by index: Int) {
        hosts[index].claimed = max(hosts[index].claimed, incarnation)
        guard let original = hosts[index].copiedFrom else { return }
        hosts[original].claimed = max(hosts[original].claimed, incarnation)
    }

    private mutating func resolveSeeds(_ index: Int) {
        let delay = UInt64(1_000_000 + random.below(20_000_000))
        queue.schedule(.resolved(host: Int32(index), boot: hosts[index].boots), at: time + delay)
    }

    /// Ends a process that started with a copy of another host's disk, as it asks for.
    private mutating func endCopy(_ index: Int) {
        let id = hosts[index].id
        let isCopy = hosts.contains { other in
            if other.index == index { return false }
            // The other one may have ended while its last words were under way.
            return other.id == id
                || other.formerID.map { $0.id == id && time - $0.lostAt < 1_000_000_000 } ?? false
        }
        if !isCopy {
            checkers.report("host \(index) ended as a copy, but there is no other one", "copies", time)
        }
        crash(index)
    }

    private mutating func left(_ index: Int) {
        hosts[index].hasLeft = true
        hosts[index].disk.close()
        stop(index)
    }
}
