import GossipCore

// The proposer's side: a voter decides numbers for the homes that ask it.
extension NumberAuthority {
    /// Answers with the number if it is decided, else puts the request on the fleet's ledger.
    mutating func serve(
        _ request: NumberRequest, for asker: NodeID, at now: Instant, _ view: NumberView,
        into outbox: inout NumberOutbox
    ) {
        // Only voters answer. Without an answer, the home asks another one.
        guard view.voting.isVoter, let attestor = view.attestor else { return }
        open(request.fleet, view)
        if let number = ledgers[request.fleet]?.number(of: request.identity),
            !view.book.retired.contains(NumberKey(fleet: request.fleet, number: number))
        {
            let key = NumberKey(fleet: request.fleet, number: number)
            let told = AttestedNumber(key, request.identity, by: attestor)
            return answer(.told(told), to: asker, at: now, into: &outbox)
        }
        switch ledgers[request.fleet]?.enqueue(request.identity, asker: asker) {
        case .new: ready.append(request.fleet)
        case .again:
            let reason = ledgers[request.fleet]?.trouble ?? .deciding
            answer(.waits(request, reason), to: asker, at: now, into: &outbox)
        case .refused, nil: break
        }
    }

    /// Reads the rolls of the fleets that this voter is the proposer of. So it can answer at once, and
    /// decisions of a proposer that died reach the map.
    mutating func tend(
        _ fleets: some Sequence<FleetName>, at now: Instant, _ view: NumberView,
        into outbox: inout NumberOutbox
    ) {
        guard view.voting.isVoter, view.obstacle == nil else { return }
        for fleet in fleets where ledgers[fleet] == nil {
            guard ProposerOrder.of(view.candidates, for: fleet).first == own else { continue }
            if let tendsFrom, now < tendsFrom {
                deadlines.add(.tend(fleet), at: tendsFrom)
                continue
            }
            open(fleet, view)
            ledgers[fleet]?.refresh()
            ready.append(fleet)
        }
        proposeAll(at: now, view, into: &outbox)
    }

    /// A `Command.decide` ended.
    mutating func decided(
        _ register: RegisterKey, _ outcome: Outcome, at now: Instant, _ view: NumberView,
        into outbox: inout NumberOutbox
    ) {
        guard let fleet = inFlight.removeValue(forKey: register),
            var ledger = ledgers.removeValue(forKey: fleet)
        else { return }
        for entered in ledger.take(register.index, outcome, at: now) {
            let key = NumberKey(fleet: fleet, number: entered.number)
            tell(entered, in: fleet, at: now, view, into: &outbox)
            guard !view.book.accounts(for: key) else { continue }
            unspread[key] = entered.identity
            deadlines.add(.spread(key), at: now + Self.spreadAfter)
        }
        ledgers[fleet] = ledger
        if let restsUntil = ledger.restsUntil { deadlines.add(.ledger(fleet), at: restsUntil) }
        ready.append(fleet)
        proposeAll(at: now, view, into: &outbox)
    }

    /// Begins what can begin, fleets in turn.
    mutating func proposeAll(at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox) {
        var rest = ready[...]
        while let fleet = rest.first, inFlight.count + Int(Ledger.windowMax) <= Self.inFlightMax {
            rest.removeFirst()
            for entered in ledgers[fleet]?.takeNumbered(view.book) ?? [] {
                tell(entered, in: fleet, at: now, view, into: &outbox)
            }
            let rested = ledgers[fleet]?.restsUntil
            for proposal in ledgers[fleet]?.begin(at: now, view) ?? [] {
                inFlight[proposal.register] = fleet
                outbox.proposals.append(proposal)
            }
            if let until = ledgers[fleet]?.restsUntil, until != rested {
                deadlines.add(.ledger(fleet), at: until)
            }
        }
        ready = Array(rest)
    }

    /// The home that asked should have put the number into the map by now; maybe it died before.
    mutating func spread(
        _ key: NumberKey, at now: Instant, _ view: NumberView, into outbox: inout NumberOutbox
    ) {
        guard let identity = unspread[key] else { return }
        if view.book.accounts(for: key) {
            unspread[key] = nil
        } else if let attestor = view.attestor, view.isSynchronised, outbox.writes.count < Self.writesPerStep
        {
            unspread[key] = nil
            outbox.writes.append(AttestedNumber(key, identity, by: attestor))
        } else {
            deadlines.add(.spread(key), at: now + Self.spreadAfter)
        }
    }

    /// This node votes no more, or for another lineage.
    mutating func forgetLedgers() {
        ledgers = [:]
        ready = []
        inFlight = [:]
        unspread = [:]
    }

    private mutating func open(_ fleet: FleetName, _ view: NumberView) {
        guard ledgers[fleet] == nil, ledgers.count < Self.ledgersMax else { return }
        ledgers[fleet] = Ledger(fleet: fleet, isBehind: view.book.highest(of: fleet) != nil)
        let holders = inherited.roll(of: fleet, given: view.book.highest(of: fleet))
        for identity in holders { _ = ledgers[fleet]?.enqueue(identity, asker: own) }
        if !holders.isEmpty { ready.append(fleet) }
    }

    private mutating func tell(
        _ entered: Ledger.Entered, in fleet: FleetName, at now: Instant, _ view: NumberView,
        into outbox: inout NumberOutbox
    ) {
        let key = NumberKey(fleet: fleet, number: entered.number)
        guard !entered.askers.isEmpty, !view.book.retired.contains(key), let attestor = view.attestor else {
            return
        }
        let told = NumberMessage.told(AttestedNumber(key, entered.identity, by: attestor))
        for asker in entered.askers { answer(told, to: asker, at: now, into: &outbox) }
    }

    private mutating func answer(
        _ message: NumberMessage, to asker: NodeID, at now: Instant, into outbox: inout NumberOutbox
    ) {
        if asker == own {
            heard(message, from: own, at: now, into: &outbox)
        } else {
            outbox.messages.append((asker, message))
        }
    }
}
