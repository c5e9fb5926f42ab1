/// The probes of the failure detector (SWIM 3.1 and 4.3, Lifeguard 3.1).
extension Node {
    /// Whether a burst of changes is spreading (`Strain`). Work that can wait should.
    package var isBusy: Bool { prober.strain.points(at: now) > 0 }

    /// Starts the protocol periods. The first one begins at a random moment, so that nodes that started
    /// together do not probe in step.
    mutating func startProbing() {
        guard schedule[.probe] == nil, own.state == .alive else { return }
        let wait = random.below(max(1, Int(configuration.timing.probePeriod.nanoseconds)))
        schedule[.probe] = now + Instant.Span(nanoseconds: Int64(wait))
    }

    /// Runs once a protocol period, and probes the member whose turn it is.
    mutating func probeNext(into outbox: inout Outbox) {
        let length = UInt64(configuration.timing.probePeriod.nanoseconds / 1_000_000)
        guard own.state == .alive, let target = ring.target(of: own.id, in: wall.milliseconds / length) else {
            return
        }
        schedule[.probe] = prober.nextProbe(after: now)
        probe(target, for: .period, into: &outbox)
    }

    /// Starts a probe, unless one for the same purpose is open.
    /// - Returns: false if there is no room.
    @discardableResult
    mutating func probe(_ target: NodeID, for purpose: Probe.Purpose, into outbox: inout Outbox) -> Bool {
        guard let position = table.find(target) else { return false }
        guard !prober.isProbing(target, for: purpose) else { return true }
        let probe = prober.startProbe(
            table[position].record, for: purpose, challenge: random.next(), now: now)
        guard let probe else { return false }
        ping(probe, position: position, into: &outbox)
        if purpose == .lastChance { askRelays(for: probe, into: &outbox) }
        return true
    }

    /// Carries out what follows from a probe's deadline (SWIM 3.1).
    mutating func carryOut(_ step: Prober.Step, into outbox: inout Outbox) {
        switch step {
        case .extended: break
        case .failed(let probe): failed(probe, into: &outbox)
        case .repeated(let probe):
            guard let position = table.find(probe.target) else { return }
            ping(probe, position: position, into: &outbox)
            askRelays(for: probe, into: &outbox)
        }
    }

    /// Pings the target of a probe. The challenge is the same each time, so the answer to any ping counts.
    private mutating func ping(_ probe: Probe, position: Int, into outbox: inout Outbox) {
        var datagram = datagram(to: probe.address, in: &outbox)
        datagram.append(ping(probe.challenge, low: probe.target.low), in: &outbox)
        addSuspicion(of: position, in: &datagram, &outbox)
        fillUp(&datagram, in: &outbox)
        link.finish(datagram, in: &outbox)
    }

    /// Asks k random members to ping the target.
    private mutating func askRelays(for probe: Probe, into outbox: inout Outbox) {
        ring.pick(configuration.timing.indirectProbes, except: probe.target, using: &random)
        let request = PingRequest(challenge: probe.challenge, target: probe.target, address: probe.address)
        for relay in relays(to: probe.target) {
            guard let position = table.find(relay) else { continue }
            send(.pingRequest(request), to: table[position].record.gossip, into: &outbox)
        }
        prober.noteRelays(ring.picked.count, for: probe.challenge)
    }

    /// The members that were picked. If the link to the target's region is cut, only a third region can help, so one of them
    /// is from there.
    private mutating func relays(to target: NodeID) -> [NodeID] {
        guard let region = foreignRegion(of: target), !ring.picked.isEmpty,
            ring.picked.allSatisfy({ foreignRegion(of: $0) ?? region == region })
        else { return ring.picked }
        let home = own.region
        let third = aliveMembers { $0 != region && $0 != home }.randomElement(using: &random)
        return third.map { ring.picked.dropLast() + [$0] } ?? ring.picked
    }

    private mutating func failed(_ probe: Probe, into outbox: inout Outbox) {
        prober.failed(probe)
        paths.seeds.onMissedProbe(of: probe.target)
        // The target has refuted or restarted meanwhile, as after a cut. So it has outlived these pings.
        if let former = probe.incarnation, member(probe.target)?.record.incarnation != former { return }
        switch probe.purpose {
        case .period:
            suspect(probe.target, by: own.id, into: &outbox)
            survey(after: probe, into: &outbox)
        case .confirmation: suspect(probe.target, by: own.id, into: &outbox)
        case .survey:
            // Without a witness this node may be the one that is cut off.
            if probe.hasWitness { suspect(probe.target, by: own.id, into: &outbox) }
        case .lastChance: lastChanceFailed(probe.target, into: &outbox)
        case .relay(let asker, let challenge):
            send(.nack(Nack(challenge: challenge)), to: asker, into: &outbox)
        case .dial: break
        }
    }

    /// Takes an ack.
    /// - Returns: whether it answers an open question to this sender.
    mutating func acknowledged(_ ack: Ack, by sender: NodeID, into outbox: inout Outbox) -> Bool {
        guard let probe = prober.answered(ack.challenge, by: sender) else { return false }
        if probe.target == .unknown {
            paths.seeds.onDialAck(from: sender, at: probe.address, now: now)
        } else {
            paths.seeds.onAck(from: sender)
        }
        switch probe.purpose {
        case .period, .confirmation, .survey, .lastChance:
            // After a second ping the time means nothing, because either ping may have been answered (Karn
            // and Partridge 1987).
            if probe.pings == 1 { measured(now - probe.startedAt, to: sender) }
            succeeded(probe)
        case .relay(let asker, let challenge):
            let answer = IndirectAck(challenge: challenge, target: sender, incarnation: ack.incarnation)
            send(.indirectAck(answer), to: asker, into: &outbox)
        case .dial: break
        }
        return true
    }

    /// Takes the answer of a relay: the target is there.
    mutating func acknowledged(_ ack: IndirectAck) {
        guard let probe = prober.answered(ack) else { return }
        if let region = foreignRegion(of: probe.target) { paths.link.onDetour(to: region) }
        succeeded(probe)
    }

    private mutating func succeeded(_ probe: Probe) {
        prober.succeeded(probe)
        if probe.purpose == .lastChance { lastChanceSucceeded(probe.target) }
    }

    private mutating func measured(_ roundTrip: Instant.Span, to member: NodeID) {
        guard let position = table.find(member) else { return }
        let former = table[position].roundTrip ?? roundTrip
        table[position].roundTrip = (former * 7 + roundTrip) / 8
    }

    /// Pings a target on behalf of another node (SWIM 3.1), or answers at once if this node is the target. If
    /// there is no room it does nothing, because the asker has other relays.
    mutating func relay(_ request: PingRequest, for asker: Address, into outbox: inout Outbox) {
        if request.target == own.id {
            let answer = IndirectAck(
                challenge: request.challenge, target: own.id, incarnation: own.incarnation)
            return send(.indirectAck(answer), to: asker, into: &outbox)
        }
        // After its first request, the asker waits for three timeouts. The nack must arrive within that time
        // (Lifeguard 3.1).
        let probe = prober.startPing(
            request.target, at: request.address, for: .relay(for: asker, challenge: request.challenge),
            challenge: random.next(), until: now + configuration.timing.probeTimeout * 2, now: now)
        guard let probe else { return }
        var datagram = datagram(to: request.address, in: &outbox)
        datagram.append(ping(probe.challenge, low: request.target.low), in: &outbox)
        if let position = table.find(request.target) { addSuspicion(of: position, in: &datagram, &outbox) }
        link.finish(datagram, in: &outbox)
    }

    /// Drops the open probes after a pause of this process, and lets suspicions begin again.
    mutating func resumeAfterPause() {
        prober.paused()
        for position in 0..<table.count where table[position].suspicion != nil {
            table[position].suspicion?.restart(at: now)
            setTimer(position)
        }
        // The others may have learned or decided something in the meantime.
        if table.count > 0 { catchUp.mayMissSomething() }
        startCatchingUp()
        if schedule[.probe] != nil { schedule[.probe] = now }
    }
}
