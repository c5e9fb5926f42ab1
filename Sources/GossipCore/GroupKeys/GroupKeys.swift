/// The group keys of this node, and its part in a rotation (docs/internals/protocol.md, The group key).
///
/// The voters decide on a rotation, and it stands in the map. From then on each node goes its own way:
/// 1. It asks a node that has the new key for it.
/// 2. When all living nodes have the key, it encrypts with it.
/// 3. When all of them do, it drops the old one.
///
/// The notices say which keys the others have. The driver stores each keyring before the node uses it, so a restart takes
/// nothing back.
package struct GroupKeys: Sendable {
    /// The other members that are alive or suspect, with the hints of their keys; nil where they are unknown.
    package typealias Peers = [(id: NodeID, keys: [KeyHint]?)]

    /// Something that the owner of the node has to do.
    package enum Effect: Sendable {
        case send(to: NodeID, [UInt8])
        case sendUnder(KeyHint, to: Address, [UInt8])
        case decide(RegisterKey, RegisterChange, within: Instant.Span)
        /// Store these keys, and then call `use`.
        case store(Keyring)
        /// Answer a call of `rotate`. `begun` is the new key, or nil if the voters did not decide in time.
        case answer(RequestID, begun: KeyHint?)
    }

    /// An operator asked this node for a rotation.
    private struct Request: Sendable {
        var id: RequestID
        /// It is in the keyring, and so on the disk, before the voters hear of it.
        var key: GroupKey
        var excluded: [NodeID]
        var endsAt: Instant
        var dueAt: Instant
    }

    /// How often a node looks whether it can take the next step.
    static let period = Instant.Span.milliseconds(250)
    static let decisionSpan = Instant.Span.seconds(2)
    /// When an operator is told that there is no decision.
    static let requestSpan = Instant.Span.seconds(8)
    /// How long the driver may take to store a keyring, before it is told again.
    static let storingSpan = Instant.Span.seconds(5)
    /// If a rotation shuts a node out, it waits no longer than this for others: they may be inventions of that node.
    static let patience = Instant.Span.seconds(120)
    /// The least time between two messages to nodes that missed a rotation.
    static let tellingPause = Instant.Span.milliseconds(20)
    /// No node misses more rotations. So a hostile voter cannot use up their numbers: the map has no room for so many.
    static let missedMax: UInt32 = 1 << 15

    private let own: NodeID
    /// nil in tests without voters.
    private let identity: SigningKey?
    private var keyring: Keyring
    private var random: SeededGenerator

    /// The one that counts, as its entry in the map has it.
    private var rotation: KeyRotation?
    private var payload: [UInt8] = []
    private var seenAt: Instant
    /// The highest one in the map.
    private var generation: UInt32 = 0
    /// The members when this node learned of the rotation. If that shuts a node out, only they get the new key, because the
    /// lost node could join again under another name. Nobody gets it from a node that learned of it late, or has restarted.
    private var residents: Set<NodeID> = []
    /// The node that told this one of a rotation that it had missed.
    private var informant: (node: NodeID, generation: UInt32)?

    private var request: Request?
    /// nil while there is nothing to do.
    private var stepAt: Instant?
    private var storingUntil: Instant?
    private var tellsFrom = Instant.zero

    package init(_ configuration: Configuration, _ restored: Restored, at now: Instant) {
        own = configuration.id
        identity = configuration.voting?.key
        keyring = configuration.keyring
        random = SeededGenerator(seed: configuration.seed ^ 0x6B65_7973)
        seenAt = now
        for entry in restored.entries { _ = learn(entry, at: now) }
    }

    package var nextDeadline: Instant? { Instant.earlier(request?.dueAt, stepAt) }

    /// The rotation that counts.
    package var current: (generation: UInt32, attester: NodeID)? {
        rotation.flatMap { rotation in KeyRotation.attester(of: payload).map { (rotation.generation, $0) } }
    }

    /// The nodes that earlier rotations shut out.
    package var excluded: [NodeID] { rotation?.excluded ?? [] }

    /// The key to which the mesh changes, until this node has finished.
    package var next: KeyHint? {
        guard let rotation, rotation.digest != keyring.settled, !rotation.excluded.contains(own) else {
            return nil
        }
        return rotation.hint
    }

    // MARK: The decision

    /// Has the voters decide to change to `key`. Only a voter may ask them. Otherwise any member could shut others out.
    /// - Parameter excluded: nodes that do not get it.
    package mutating func rotate(
        _ id: RequestID, to key: GroupKey, excluding excluded: [NodeID], at now: Instant,
        into effects: inout [Effect]
    ) {
        if let former = request?.id { effects.append(.answer(former, begun: nil)) }
        request = Request(
            id: id, key: key, excluded: excluded, endsAt: now + Self.requestSpan, dueAt: now)
    }

    private mutating func propose(at now: Instant, into effects: inout [Effect]) {
        guard let request, request.dueAt <= now else { return }
        if request.endsAt <= now {
            effects.append(.answer(request.id, begun: nil))
            self.request = nil
        } else if keyring.keys.contains(where: { $0.digest == request.key.digest }) {
            self.request?.dueAt = now + Self.decisionSpan
            let rotation = wanted(request)
            effects.append(
                .decide(rotation.register, .ifEmpty(rotation.content), within: Self.decisionSpan))
        } else {
            self.request?.dueAt = now + Self.period
            store(try? keyring.installing(request.key), at: now, into: &effects)
        }
    }

    /// The rotation that this request asks for. Nodes that were shut out before stay out.
    private func wanted(_ request: Request) -> KeyRotation {
        let former = (rotation?.excluded ?? []).filter { !request.excluded.contains($0) }
        return KeyRotation(
            generation: generation + 1, digest: request.key.digest,
            excluded: Array((request.excluded + former).prefix(KeyRotation.excludedMax)))
    }

    /// The map took an entry.
    package mutating func take(
        _ entry: Entry, members: [Member], at now: Instant, into effects: inout [Effect]
    ) {
        guard learn(entry, at: now), let rotation else { return }
        let isLate = informant?.generation == rotation.generation
        residents = isLate ? [] : Set(members.map(\.record.id))
        guard let request else { return }
        if request.key.digest == rotation.digest {
            effects.append(.answer(request.id, begun: rotation.hint))
            self.request = nil
        } else {
            // Another operator was faster. This rotation comes after that one.
            self.request?.dueAt = now
        }
    }

    /// - Returns: whether the entry is the rotation that counts from now on.
    private mutating func learn(_ entry: Entry, at now: Instant) -> Bool {
        guard let rotation = KeyRotation(entry),
            rotation.generation <= generation || rotation.generation - generation <= Self.missedMax
        else { return false }
        generation = max(generation, rotation.generation)
        if let known = self.rotation {
            // A voter that was shut out has no say in what comes after.
            let isOverruled = KeyRotation.attester(of: payload).map(rotation.excluded.contains) ?? false
            let isOfExcluded = KeyRotation.attester(of: entry.payload).map(known.excluded.contains) ?? false
            guard rotation.generation > known.generation ? !isOfExcluded : isOverruled else { return false }
        }
        (self.rotation, payload, seenAt, stepAt) = (rotation, entry.payload, now, now)
        return true
    }

    // MARK: The steps

    package mutating func wake(_ peers: Peers, at now: Instant, into effects: inout [Effect]) {
        propose(at: now, into: &effects)
        guard let rotation, next != nil else {
            stepAt = nil
            return
        }
        stepAt = now + Self.period
        guard let key = keyring.keys.first(where: { $0.digest == rotation.digest }) else {
            return ask(for: rotation, peers, into: &effects)
        }
        // A node that missed the rotation is the last one, and the others no longer hear it under the old key.
        let isOverdue =
            informant?.generation == rotation.generation
            || !rotation.excluded.isEmpty && now - seenAt >= Self.patience
        let others = peers.filter { !rotation.excluded.contains($0.id) }
        if keyring.sealing.hint != key.hint {
            guard isOverdue || others.allSatisfy({ $0.keys?.contains(key.hint) ?? false }) else { return }
            store(try? keyring.using(key.hint), at: now, into: &effects)
        } else {
            guard isOverdue || others.allSatisfy({ $0.keys?.first == key.hint }) else { return }
            store(keyring.settling(), at: now, into: &effects)
        }
    }

    /// Has the driver store a keyring. `use` follows.
    private mutating func store(_ keyring: Keyring?, at now: Instant, into effects: inout [Effect]) {
        guard let keyring, storingUntil.map({ $0 <= now }) ?? true else { return }
        storingUntil = now + Self.storingSpan
        effects.append(.store(keyring))
    }

    /// The node uses these keys from now on.
    package mutating func use(_ keyring: Keyring, at now: Instant) {
        self.keyring = keyring
        storingUntil = nil
        if next != nil { stepAt = now }
        request?.dueAt = now
    }

    // MARK: The key's way from node to node

    private mutating func ask(for rotation: KeyRotation, _ peers: Peers, into effects: inout [Effect]) {
        var holders = peers.filter { $0.keys?.contains(rotation.hint) ?? false }.map(\.id)
        if let informant, informant.generation == rotation.generation { holders.append(informant.node) }
        guard !holders.isEmpty, let identity else { return }
        let asker = KeyMessage.Asker(identity: identity.publicKey, hint: keyring.sealing.hint)
        effects.append(
            .send(
                to: holders[random.below(holders.count)],
                KeyMessage.ask(generation: rotation.generation, asker).encoded))
    }

    /// Answers a member that asks for the new key.
    /// - Parameter address: where the answer goes.
    package func give(
        to member: NodeID, _ asker: KeyMessage.Asker, generation: UInt32, at address: Address,
        into effects: inout [Effect]
    ) {
        guard let rotation, rotation.generation == generation, isEntitled(member), let identity,
            asker.identity.id == member, keyring.keys.contains(where: { $0.digest == rotation.digest })
        else { return }
        // Until all have the new key, the others still encrypt with one that a late node may not have.
        let keys = keyring.keys.compactMap { key in
            KeyBox.seal(key, from: identity, to: asker.identity).map {
                KeyMessage.SealedKey(digest: key.digest, box: $0)
            }
        }
        let answer = KeyMessage.keys(generation: generation, from: identity.publicKey, keys)
        effects.append(.sendUnder(asker.hint, to: address, answer.encoded))
    }

    /// Takes the new key from a member.
    package mutating func take(
        _ keys: [KeyMessage.SealedKey], from sender: VoterKey, generation: UInt32, at now: Instant,
        into effects: inout [Effect]
    ) {
        guard let rotation, rotation.generation == generation, let identity,
            !keyring.keys.contains(where: { $0.digest == rotation.digest })
        else { return }
        let opened = keys.prefix(Keyring.keysMax).compactMap {
            KeyBox.open($0.box, digest: $0.digest, from: sender, to: identity)
        }
        guard let new = opened.first(where: { $0.digest == rotation.digest }) else { return }
        let others = opened.filter { $0.digest != new.digest }
        store(
            try? (others + [new]).reduce(keyring) { try $0.installing($1) }, at: now, into: &effects)
    }

    /// Whether a member may have the new key.
    private func isEntitled(_ member: NodeID) -> Bool {
        guard let rotation else { return false }
        return rotation.excluded.isEmpty
            || !rotation.excluded.contains(member) && residents.contains(member)
    }

    // MARK: Nodes that missed a rotation

    /// A member sent a datagram under another key than the one with which this node encrypts. If it missed the rotation,
    /// it can read only answers under its own key.
    /// - Parameters:
    ///   - keys: what its notice says.
    ///   - attestor: where this node votes. The member may not know the voter that attested the map's entry.
    package mutating func heard(
        _ hint: KeyHint, from member: NodeID, _ keys: [KeyHint]?, at address: Address, _ attestor: Attestor?,
        at now: Instant, into effects: inout [Effect]
    ) {
        guard let rotation, hint != rotation.hint, isEntitled(member), tellsFrom <= now,
            keyring.isFormer(hint) || !(keys?.contains(rotation.hint) ?? false)
        else { return }
        tellsFrom = now + Self.tellingPause
        let payload = attestor.map { rotation.payload(by: $0) } ?? payload
        let message = KeyMessage.missed(generation: rotation.generation, payload: payload)
        effects.append(.sendUnder(hint, to: address, message.encoded))
    }

    /// A member told this node of a rotation that it missed.
    package mutating func wasTold(of generation: UInt32, by member: NodeID, at now: Instant) {
        informant = (member, generation)
        if next != nil { stepAt = now }
    }
}
