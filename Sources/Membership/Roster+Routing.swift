package import GossipCore
import Sharding

// The traffic between the parts of a roster. This file has the queue of effects. `Roster+Inputs`, `+Events`, `+Messages`
// and `+Deadlines` feed it. `+Shards` and `+GroupKeys` connect those two parts.
//
// **Parts.** Each part owns its state. It may read a part that it is handed, but changes only itself. (There
// is one exception: `PoolBoard.read` takes the list of changed shards out of `shards`.)
//
// | part | knows |
// | --- | --- |
// | `clusters` | registrations, numbers, which clusters are up, when heartbeats are overdue |
// | `registrations` | requests to register that wait for this node's disk |
// | `numbers` | numbers that clusters of this node still need, and as a voter the numbers of all |
// | `reports` | the metrics of clusters, and which voters get them |
// | `subscription` | what this node asks a voter for while somebody looks at metrics |
// | `shards`, `poolBoard` | who runs which shard, and the tables that the view shows |
// | `noticeBoard` | what nodes say about themselves |
// | `failures`, `outputs` | how the programs of clusters have failed, and their last lines |
// | `witnesses` | since when things have been wrong, as the voters say |
// | `groupKeys` | the group keys of this node, and how they change |
// | `meshLevel` | the feature level of the mesh, and when to raise it |
// | `retention` | which entries of the map are obsolete |
// | `plannedStop` | a `leave` or `drain` that waits for the voters |
// | `painter` | the fleets as the last picture showed them |
//
// **Traffic.** An input goes to one part. The part changes its own state, and appends an `Effect` for
// everything that somebody else has to do. `route` carries the effects out one by one: it writes and sends
// through the node, and hands the rest to the other parts, which may append more.
//
// **Order.** The node's events come before waiting effects. So when a part appends a `put` and then a
// `report`, all parts know the new entry when the report is made. After the input come the deadlines, part by
// part.
//
// **Between two effects** the world may change. A cluster can move to another home after its number was
// wanted, and a full map refuses a `put`. So most effects only name a cluster, and `route` looks its state up
// when it carries them out. Effects keep their order: after `wantNumber` and then `dropNumber`, nothing is
// wanted. Promises to clients are safe all the same, since `registrations` answers only what is on the disk.
extension Roster {
    /// Takes one input. Datagrams and persist requests leave in `outbox.gossip`, answers in `outbox.answers`.
    /// - Parameters:
    ///   - now: monotonic; never earlier than the last one.
    ///   - wall: the driver's wall clock.
    package mutating func handle(
        _ input: RosterInput, at now: Instant, wall: WallTime, into outbox: inout RosterOutbox
    ) {
        let moment = Moment(now: now, wall: wall)
        watchClock(at: moment)
        if startedAt == nil {
            startedAt = moment
            start(at: moment)
            route(at: moment, into: &outbox)
        }
        take(input, at: moment, into: &outbox)
        route(at: moment, into: &outbox)
        wake(at: moment, into: &outbox)
    }

    private mutating func start(at moment: Moment) {
        noticeBoard.write(into: &effects)
        tellShardsOfVoters(at: moment.now)
        for member in node.members { tellShards(member.record, at: moment.now) }
        clusters.start(into: &effects)
    }

    /// The node went over to another mesh, with an empty map. So all parts start again.
    mutating func startOver(at moment: Moment) {
        let (began, findings, host) = (startedAt, findings, noticeBoard.host)
        // The same start, but nothing of it may be used twice.
        var boot = node.configuration.boot
        boot.high &+= moment.now.nanoseconds
        painter.touch()
        self = Roster(
            settings: settings, node: node, restored: Restored(), boot: boot,
            painter: FleetPainter(version: painter.version + 1), now: moment.now)
        (startedAt, self.findings) = (began, findings)
        effects.append(.tell(.startedOver))
        noticeBoard.report(into: &effects) { $0 = host }
        start(at: moment)
    }

    /// Hands on events and effects until there are none.
    mutating func route(at moment: Moment, into outbox: inout RosterOutbox) {
        while true {
            if !outbox.gossip.events.isEmpty {
                for event in outbox.gossip.takeEvents() { take(event, at: moment) }
            } else if let effect = effects.popFirst() {
                carryOut(effect, at: moment, into: &outbox)
            } else if retention.isStale, mayPrune {
                retention.isStale = false
                node.prune(
                    by: retention.rule(
                        clusters.numbers.retired, groupKeys.current, prunesFailures: mayPruneFailures),
                    into: &outbox.gossip)
            } else if areVotersStale {
                areVotersStale = false
                meshLevel.onChange(node.voting, at: moment.now)
                tellVoters(at: moment.now)
            } else {
                return
            }
        }
    }

    private mutating func carryOut(
        _ effect: Effect, at moment: Moment, into outbox: inout RosterOutbox
    ) {
        let now = moment.now
        switch effect {
        case .put(let key, let payload, let token):
            command(.put(key, payload: payload, token: token), at: moment, into: &outbox)
            if let token, node.entry(key) == nil { registrations.refused(token, into: &effects) }
        case .send(let target, let message):
            command(.send(to: target, message), at: moment, into: &outbox)
        case .sendUnder(let key, let address, let message):
            command(.sendUnder(key, to: address, message), at: moment, into: &outbox)
        case .decide(let register, let change, let span):
            command(.decide(register, change, within: span), at: moment, into: &outbox)

        case .answer(let request, let answer): outbox.answers.append((request, answer))
        case .tell(let change): outbox.changes.append(change)

        case .register(let id, let identity, let entry, let lease):
            registrations.add(
                id, identity, entry, lease: lease, hasMajority: node.voting.hasMajority, at: now,
                into: &effects)
        case .numbered(let identity, let key):
            let entry = key.flatMap { node.entry($0.entryKey) }
            registrations.numbered(identity, key, entry, into: &effects)
        case .store(let number):
            registrations.store(number.key, number.identity, number.payload, into: &effects)

        case .wantNumber(let request): withNumbers { $0.want(request, at: now, $1, into: &$2) }
        case .dropNumber(let request): numbers.unwant(request)

        case .report(let identity, let digest, let isUrgent):
            guard let claim = clusters.claim(of: identity) else { return }
            reports.report(identity, claim, digest, isUrgent: isUrgent, at: moment, into: &effects)
        case .reportRegistration(let identity):
            guard let claim = clusters.claim(of: identity) else { return }
            reports.reportRegistration(of: identity, claim, at: moment.wall, into: &effects)
        case .stopReports(let identity): reports.stop(identity)
        case .dropReports(let identity): reports.drop(identity)

        case .reported(let identity):
            guard shards.coordinatesAny(at: now), let report = reports.report(of: identity) else { return }
            let states = report.shards.compactMap { shard in Int(shard.id).map { ($0, shard.isUp) } }
            withShards(.snapshot(cluster: Shards.hash(identity.text), states), at: now)
        case .repaint(let identity):
            if let index = clusters.index(of: identity) { painter.change(index, clusters[index]) }
        case .readWish(let application) where !mayTakePart(in: application): return
        case .readWish(let application):
            let homes = clusters.homes
            var wish = noticeBoard.notices.wish(for: application) { !homes.isGone($0) }
            wish.inherited = ShardRegisters.inheritedSize(of: application, at: node)
            withShards(.pool(application, wish), at: now)
        }
    }

    mutating func command(
        _ command: Command, at moment: Moment, into outbox: inout RosterOutbox
    ) {
        node.handle(.command(command), at: moment.now, wall: moment.wall, into: &outbox.gossip)
    }

    mutating func withNumbers(
        _ act: (inout NumberAuthority, NumberView, inout NumberOutbox) -> Void
    ) {
        var wants = NumberOutbox()
        act(&numbers, numberView, &wants)
        wants.move(to: &effects)
    }
}
