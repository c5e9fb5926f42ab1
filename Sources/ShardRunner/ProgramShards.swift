import GossipCore
import Sharding

/// Gets and keeps the shards for one program. All are asked for at once, so that a resize counts each as a bot that waits.
struct ProgramShards: Sendable {
    /// One of the shards that the program can run.
    private enum Place: Equatable {
        /// A spare also asks as soon as another place has a shard: those of a dead process become free together.
        case waiting(until: Instant, isSpare: Bool)
        case asking(RequestID)
        /// The index in `held`.
        case holding(Int)
    }

    /// Those of a dead process become free some seconds apart.
    private static let freePatience = Instant.Span.seconds(15)
    /// During a resize, a node does not know yet whether there will be a shard.
    static let resizePatience = Instant.Span.seconds(60)
    /// How often a running program asks for a further shard. Spares ask more often, and need no restart for it. The
    /// coordinator counts the place as a spare for 5 s after each request.
    static let furtherShardPeriod = Instant.Span.seconds(4)
    /// How often a spare asks. A dead bot's shard may be dark for this much longer.
    static let sparePeriod = Instant.Span.milliseconds(400)
    /// The shards of one process go to its standby within a second.
    private static let standbyPatience = Instant.Span.seconds(2)
    var state = ClusterState.gathering {
        willSet { precondition(newValue.mayFollow(state), "INV-19: a cluster skips a state") }
    }
    /// In the order of their grants, with those that are lost. Others refer to them by their index.
    var held: [HeldGrant] = []
    /// `ClusterClaim.host`; nil without `--processes`.
    private(set) var host: UInt64?
    /// Whether an operator's restart has passed its program by, so that it must not come back.
    var isOutdated = false
    private var offerID: RequestID?
    /// It is there for one step.
    private(set) var offerAnswer: NodeAnswer?
    /// Empty for a cluster, which never asks for a further shard.
    private var places: [Place]
    private let isShort: Bool
    /// Whether the program failed on its former shards.
    let hasFailed: Bool
    /// When the last one came.
    private var lastAt = Instant.zero
    /// How long to wait for a further one.
    private var patience = Self.freePatience

    init(_ settings: Runner.Settings, hasFailed: Bool) {
        places = Array(repeating: .waiting(until: .zero, isSpare: true), count: settings.shardsMax)
        isShort = settings.wantsShortLease
        self.hasFailed = hasFailed
    }

    init(cluster grants: [ShardGrant], of host: UInt64, _ settings: Runner.Settings) {
        (places, isShort, hasFailed, self.host) = ([], settings.wantsShortLease, false, host)
        held = [HeldGrant(grants, isShort: isShort)]
    }

    subscript(indexes: [Int]) -> [HeldGrant] {
        indexes.elementsEqual(held.indices) ? held : indexes.map { held[$0] }
    }

    mutating func updateShards(of indexes: [Int], _ change: (inout HeldShard) -> Void) {
        for index in indexes {
            for place in held[index].shards.indices { change(&held[index].shards[place]) }
        }
    }

    /// Whether the program has ended, and needs no more shards.
    private var isClosed: Bool {
        switch state {
        case .givingBack, .pausing, .ended: true
        default: false
        }
    }

    /// Whether one of the shards is still another program's.
    var standsBy: Bool { held.contains { $0.standsBy && !$0.isLost } }

    /// A program begins as a standby on all of its shards, or on none.
    private var canStandBy: Bool {
        held.allSatisfy { $0.standing == .surplus || $0.standsBy && $0.program == nil }
    }

    /// Asks for the cluster of a program that stands aside.
    /// - Returns: false while the last offer is under way.
    mutating func offer(_ health: ProgramHealth?, _ outbox: inout RunnerOutbox) -> Bool {
        guard offerID == nil, let host, let former = SessionID(held[0].terms.session) else { return false }
        var claim = ClusterClaim(host: host, size: held[0].shards.count, room: 1)
        // A coordinator that knows no offers gives such a claim nothing.
        (claim.abilities, claim.ownTurns) = ([.shortLease, .returning], held[0].warrant.ownTurns)
        let states = held[0].shards.map { isOutdated ? nil : health?.state(of: $0.number) }
        claim.offer = ClusterOffer(
            former: former, shards: held[0].shards.map(\.number), of: held[0].terms.shards,
            connected: states.count { $0 == .connected })
        // One that has yielded was behind, and the two must not change places again.
        if held[0].standing == .superseded, states.allSatisfy({ $0 == .starting }), let health {
            claim.offer?.startingFor = Int(health.uptime.seconds) + 1
        }
        offerID = outbox.ask(.claim(claim))
        return true
    }

    mutating func comeBack(to grants: [ShardGrant]) {
        precondition(held[0].isLost, "INV-3: a program has two grants for one cluster")
        let (program, hasSigns) = (held[0].program, held[0].hasSigns)
        (held[0], offerAnswer) = (HeldGrant(grants, isShort: isShort), nil)
        (held[0].program, held[0].hasSigns) = (program, hasSigns)
        updateShards(of: [0]) { $0.progress = program?.hasGate == true ? .idle : nil }
    }

    /// Replaces the grant that it has given back with a standby's.
    mutating func enterReserve(at now: Instant) {
        let former = held[0].shards
        comeBack(
            to: former.map { shard in
                var grant = shard.grant
                grant.session = SessionID(grant.session)?.inReserve.description ?? grant.session
                (grant.isStandby, grant.isOfReserve, grant.end) = (true, true, now + grant.span)
                return grant
            })
        for index in former.indices {
            held[0].shards[index].health = former[index].health
            held[0].shards[index].progress = nil
        }
    }

    /// Reopens a program that stands aside, like any other without a majority. The signs then decide on each shard.
    /// - Returns: false if it could not give way, or has done so already.
    mutating func comeBackAlone(unservedSince: Instant, at now: Instant) -> Bool {
        let former = held[0]
        guard let mandate = former.warrant.lastMandate, mandate.kind == .witness, former.hasSigns,
            !isOutdated,
            !former.shards.contains(where: \.hasGivenWay)
        else { return false }
        var grants = former.shards.map(\.grant)
        for index in grants.indices { grants[index].end = now }
        comeBack(to: grants)
        (held[0].warrant, held[0].wasReturned) = (
            Warrant(mandate, unservedSince: unservedSince, at: now), true
        )
        held[0].warrant.ownTurns = former.warrant.ownTurns
        return true
    }

    /// Whether all shards are given back, and no request can bring another one.
    var areGivenBack: Bool {
        held.allSatisfy(\.isGivenBack) && offerID == nil && offerAnswer == nil
            && !places.contains { if case .asking = $0 { true } else { false } }
    }

    /// The shards to run on; nil while a further one may come soon.
    ///
    /// During a resize, a process may get shards of both sizes of the pool. It runs those of one size and holds the rest,
    /// because the resize goes on only when all new shards are held.
    func settled(at now: Instant) -> [Int]? {
        if places.isEmpty { return held.isLost ? nil : Array(held.indices) }
        let kept = held.indices.filter { !held[$0].isLost }
        guard let first = kept.first,
            kept.count == places.count || now - lastAt >= (standsBy ? Self.standbyPatience : patience)
        else { return nil }
        return kept.filter { held[$0].terms.shards == held[first].terms.shards }
    }

    mutating func expire(at now: Instant) { for index in held.indices { held[index].expire(at: now) } }

    /// Sends what is due.
    mutating func advance(
        mayAsk: Bool, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        if case .claimed(let grants, _) = offerAnswer.take() { held.append(HeldGrant(grants, .surplus)) }
        for index in held.indices { held[index].advance(isUnwanted: isClosed, at: now, &outbox) }
        guard mayAsk, !isClosed, canStandBy || !standsBy else { return }
        for place in places.indices {
            switch places[place] {
            case .waiting(let until, let isSpare) where now >= until || isSpare && !held.isEmpty:
                places[place] = .asking(
                    outbox.ask(
                        .connect(
                            place: place, hasFailed: hasFailed && held.isEmpty,
                            canStandBy: canStandBy)))
            case .holding(let index) where held[index].isGivenBack:
                places[place] = .waiting(until: now + Self.furtherShardPeriod, isSpare: false)
            default: break
            }
        }
    }

    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant, _ outbox: inout RunnerOutbox)
    {
        for index in held.indices { held[index].take(answer, to: id, at: now, &outbox) }
        if id == offerID { (offerID, offerAnswer) = (nil, answer) }
        guard let place = places.firstIndex(of: .asking(id)) else { return }
        switch answer {
        case .granted(let grant):
            places[place] = .holding(held.count)
            let isSurplus = grant.isStandby ? !canStandBy : standsBy
            held.append(HeldGrant([grant], place: place, isShort: isShort, isSurplus ? .surplus : .held))
            if !isSurplus { lastAt = now }
            if !isClosed { outbox.endTrouble() }
        case .refused(let refusal):
            let isFull = refusal.status == 401
            patience = isFull ? Self.freePatience : Self.resizePatience
            if held.isEmpty { outbox.note(refusal) }
            var pause = isFull && settled(at: now) != nil ? Self.furtherShardPeriod : refusal.retryAfter
            if isFull, place == 0, held.isEmpty { pause = Self.sparePeriod }
            places[place] = .waiting(until: now + pause, isSpare: held.isEmpty)
        case .claimed, .renewed, .done, .inLine: preconditionFailure("a connect is granted or refused")
        }
    }
}
