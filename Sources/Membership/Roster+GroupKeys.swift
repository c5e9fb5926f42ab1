import GossipCore

/// What `GroupKeys` needs from the rest of the roster.
extension Roster {
    /// An operator wants a new group key.
    /// - Parameter names: of nodes that do not get it.
    mutating func rotateKey(_ id: RequestID, to key: GroupKey, without names: [String], at now: Instant) {
        let found = names.map { node.named($0).map(\.id) }
        let excluded = found.flatMap(\.self)
        // A forgotten node gets no key anyway, so only those may fall off the end of the list.
        let listed = excluded + groupKeys.excluded.filter { !excluded.contains($0) && node.member($0) != nil }
        if node.voting.voters.isEmpty {
            effects.append(.answer(id, .rotation(.noDecision)))
        } else if !node.voting.isVoter {
            effects.append(.answer(id, .rotation(.isNoVoter)))
        } else if found.contains([]) {
            effects.append(.answer(id, .rotation(.notFound)))
        } else if excluded.contains(node.configuration.id) {
            effects.append(.answer(id, .rotation(.isOwn)))
        } else if listed.count > KeyRotation.excludedMax {
            effects.append(.answer(id, .rotation(.tooManyExcluded)))
        } else {
            withGroupKeys { $0.rotate(id, to: key, excluding: listed, at: now, into: &$1) }
        }
    }

    mutating func dispatch(
        _ message: KeyMessage, from sender: NodeID, at address: Address, now: Instant
    ) {
        switch message {
        case .missed(let generation, let payload):
            let content = payload.dropFirst(Attestation.byteCount)
            guard let rotation = KeyRotation(generation: generation, content: content),
                node.isAttested(rotation.entryKey, payload)
            else { return }
            effects.append(.put(rotation.entryKey, payload: payload, token: nil))
            groupKeys.wasTold(of: generation, by: sender, at: now)
        case .ask(let generation, let asker):
            withGroupKeys { $0.give(to: sender, asker, generation: generation, at: address, into: &$1) }
        case .keys(let generation, let giver, let keys):
            withGroupKeys { $0.take(keys, from: giver, generation: generation, at: now, into: &$1) }
        }
    }

    /// A member sent a datagram under another group key. If that is a former one, `message` is all that counts of it, and
    /// may only ask for the new key.
    mutating func heard(
        _ key: KeyHint, from sender: NodeID, at address: Address, _ message: [UInt8]?, now: Instant
    ) {
        // A forgotten node may have been stolen, so it gets nothing.
        guard let member = node.member(sender)?.record else { return }
        if let message, case .ask(let generation, let asker)? = KeyMessage(decoding: message) {
            return withGroupKeys {
                $0.give(to: sender, asker, generation: generation, at: address, into: &$1)
            }
        }
        let keys = noticeBoard.notices.notice(of: member)?.keys
        let attestor = node.voting.isVoter ? node.attestor : nil
        withGroupKeys { $0.heard(key, from: sender, keys, at: address, attestor, at: now, into: &$1) }
    }

    mutating func withGroupKeys(_ act: (inout GroupKeys, inout [GroupKeys.Effect]) -> Void) {
        var wants: [GroupKeys.Effect] = []
        act(&groupKeys, &wants)
        for want in wants {
            switch want {
            case .send(let node, let message): effects.append(.send(to: node, message))
            case .sendUnder(let key, let address, let message):
                effects.append(.sendUnder(key, to: address, message))
            case .decide(let register, let change, let span):
                effects.append(.decide(register, change, within: span))
            case .store(let keyring): effects.append(.tell(.keyring(keyring)))
            case .answer(let id, let begun):
                effects.append(.answer(id, .rotation(begun.map { .begun($0) } ?? .noDecision)))
            }
        }
    }
}
