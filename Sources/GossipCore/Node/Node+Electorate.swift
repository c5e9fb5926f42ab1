/// Connects the electorate with the other parts of the node.
extension Node {
    /// The part of the node that the electorate may read.
    var view: MeshView { MeshView(now: now, own: own, members: table, replica: replica) }

    /// Calls the electorate, then carries out its requests.
    mutating func withElectorate(
        into outbox: inout Outbox, _ act: (inout Electorate, MeshView) -> Void
    ) {
        // The view must end before the map changes. Otherwise Swift would copy the map.
        do { act(&electorate, view) }
        for request in electorate.takeRequests() {
            switch request {
            case .write(let rows, let token):
                outbox.persist.append(PersistRequest(change: .rows(rows), token: token))
            case .send(let record, let address): sendForVoting(record, to: address, into: &outbox)
            case .ask(let call, let address): ask(call, at: address, into: &outbox)
            case .put(let key, let payload, let token): put(key, payload, token, into: &outbox)
            case .merge(let entry): mergeEntry(entry, isReconciliation: true, into: &outbox)
            case .remove(let key): replica.remove(key)
            case .emit(let event): outbox.events.append(event)
            case .choose(let time): schedule[.choose] = time
            case .goOver(let founding): return goOver(to: founding, into: &outbox)
            }
        }
    }

    /// Shows the electorate an entry that the map took.
    mutating func learn(from entry: Entry, into outbox: inout Outbox) {
        guard Electorate.reads(entry.key.space) else { return }
        withElectorate(into: &outbox) { electorate, mesh in electorate.learn(from: entry, mesh) }
    }

    /// These members do not become voters, and are replaced as voters if there are other candidates.
    /// - Parameter unable: members with failed disks. They do not become voters either, but keep their places.
    package mutating func avoidAsVoters(_ members: Set<NodeID>, unable: Set<NodeID> = []) {
        electorate.avoid(members, unable: unable)
    }

    /// If one region must have the majority of the voters, it should be this one.
    package mutating func preferForVoters(region: String?) { electorate.prefer(region: region) }

    /// Prepares a planned stop; nil takes that back.
    package mutating func prepare(_ departure: Departure?) {
        electorate.departure = departure
        schedule[.choose] = now
    }

    package var dispensability: Dispensability { electorate.dispensability(view) }

    /// The voters that are here, and say that they vote in the present epoch.
    package var activeVoters: [NodeID] { electorate.activeVoters(view) }

    /// Checks whether the voters have to change.
    mutating func chooseVoters(into outbox: inout Outbox) {
        // A copy, because the closure may not change the node while the electorate changes.
        var random = random
        withElectorate(into: &outbox) { electorate, mesh in electorate.choose(using: &random, mesh) }
        self.random = random
    }

    /// Lets the electorate react to what changed, until nothing changes any more.
    mutating func refreshElectorate(into outbox: inout Outbox) {
        guard electorate.isStale else { return }
        repeat {
            withElectorate(into: &outbox) { electorate, mesh in electorate.react(mesh) }
        } while electorate.isStale
        let hadMajority = voting.hasMajority
        guard electorate.updateStatus(view) else { return }
        if voting.hasMajority, !hadMajority {
            prober.hurry(at: now)
            schedule[.probe] = schedule[.probe].map { min($0, prober.nextProbe(after: now)) }
        }
        outbox.events.append(.votersChanged)
        if voting.isVoter || voting.quarrel != nil, schedule[.choose] == nil { schedule[.choose] = now }
    }

    /// Two meshes compare no maps, so a member of the other one may not know this node. It has to, since it counts
    /// the members of both.
    private mutating func ask(_ call: Call, at address: Address, into outbox: inout Outbox) {
        var datagram = datagram(to: address, in: &outbox)
        datagram.append(.call(call), in: &outbox)
        datagram.append(.member(own), in: &outbox)
        finishGossip(datagram, in: &outbox)
    }

    /// Leaves this mesh for the one with these first voters. As after `member-agent adopt`, the map and the votes
    /// are gone, while the identity and the members stay.
    private mutating func goOver(to founding: VoterSet, into outbox: inout Outbox) {
        let rows = electorate.goOver(to: founding, at: now)
        outbox.persist.append(PersistRequest(change: .startOver(rows), token: Self.startOverToken))
        startsOverOpen += 1
        obsolescence = nil
        replica = Replica(writer: own.id, signingKey: configuration.voting?.key)
        replica.start(at: wall)
        for slot in table.slots { replica.include(slot.record) }
        replica.include(own)
        refreshTombstones()
        catchUp.startOver()
        startCatchingUp()
        outbox.events.append(.startedOver)
    }

    /// Comes back when the former map and votes are gone from the disk.
    static let startOverToken = PersistToken(.max)
}
