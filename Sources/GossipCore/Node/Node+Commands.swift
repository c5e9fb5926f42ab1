/// Commands of the domain and the operator.
extension Node {
    mutating func carryOut(_ command: Command, into outbox: inout Outbox) {
        switch command {
        case .seeds(let addresses, let isFirstSeed):
            electorate.noteSeeds(isFirstSeed: isFirstSeed, at: now)
            join(addresses, into: &outbox)
        case .put(let key, let payload, let token): put(key, payload, token, into: &outbox)
        case .send(let member, let bytes):
            // It may be dead, because the failure detector can be wrong, but not forgotten.
            guard let position = table.find(member), table[position].record.state != .forgotten else {
                return
            }
            let receiver = table[position].record
            send(bytes, to: receiver.gossip, for: receiver, into: &outbox)
        case .decide(let key, let change, let span):
            withElectorate(into: &outbox) { electorate, mesh in
                electorate.decide(key, change, within: span, mesh)
            }
        case .leave: leave(into: &outbox)
        case .forget(let member): forget(member, into: &outbox)
        case .sendUnder(let key, let address, let bytes):
            send(bytes, to: address, under: key, into: &outbox)
        case .advertise(let gossip, let http): advertise(gossip, http: http, into: &outbox)
        case .keyring(let keyring):
            configuration.keyring = keyring
            link.use(keyring)
        }
    }

    /// Writes an entry to the map. With a token, peers hear of it only when it is on the disk, because they
    /// must not see what a crash could take back (INV-15).
    mutating func put(
        _ key: EntryKey, _ payload: [UInt8], _ token: PersistToken?, into outbox: inout Outbox
    ) {
        switch replica.write(key, payload, token, at: wall) {
        case .refused: break
        case .stands(let former):
            // The former entry may not be on the disk yet. This request comes after it, so the token comes
            // back when both are.
            if let token { outbox.persist.append(PersistRequest(change: .entry(former), token: token)) }
        case .written(let entry):
            outbox.events.append(.entry(entry))
            learn(from: entry, into: &outbox)
            outbox.persist.append(PersistRequest(change: .entry(entry), token: token))
            if token == nil { enqueue(.entry(key), .entry) }
        }
    }

    /// The request with this token is on the disk.
    mutating func persisted(_ token: PersistToken, into outbox: inout Outbox) {
        if token == Self.startOverToken { startsOverOpen -= 1 }
        // Until then, tokens are those of the former map and the former votes.
        guard startsOverOpen == 0, token != Self.startOverToken else { return }
        if (Electorate.writeTokens..<Electorate.candidacyTokens).contains(token.number) {
            return withElectorate(into: &outbox) { electorate, mesh in electorate.persisted(token, mesh) }
        }
        if let key = replica.persisted(token) { enqueue(.entry(key), .entry) }
        if token.number < Electorate.writeTokens { outbox.events.append(.persisted(token)) }
    }

    /// Tells the others that this node leaves. Its record, now in the state `left`, goes before all other
    /// news.
    private mutating func leave(into outbox: inout Outbox) {
        guard own.state == .alive else { return }
        own.state = .left
        signOwn()
        replica.include(own)
        schedule[.probe] = nil
        schedule[.dial] = nil
        schedule[.verify] = nil
        schedule[.catchUp] = nil
        enqueue(.member(own.id), .urgent)
        // One gossip round leaves in each period. Wait for twice the time of all rounds, but 2 s at most.
        let rounds = (sendLimit + configuration.timing.gossipFanout - 1) / configuration.timing.gossipFanout
        let patience = min(.seconds(2), configuration.timing.gossipPeriod * (2 * rounds))
        schedule[.leave] = table.livingCount == 0 ? now : now + patience
    }
}
