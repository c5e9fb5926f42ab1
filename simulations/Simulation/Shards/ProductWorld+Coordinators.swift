import GossipCore
import Membership
import Sharding

/// Faults that aim at elections, registers and answers.
extension ProductWorld {
    /// Cuts these hosts off from the others. It ends the partition before.
    mutating func isolate(_ group: Int..., only direction: Direction? = nil) {
        partition(sides: hosts.indices.map { group.contains($0) ? 1 : 0 }, only: direction)
    }

    /// Delays the datagrams that are sent to a host's region from now on. Zero ends it.
    mutating func delay(to host: Int, seconds: Double) {
        mesh.checkers.faulted()
        let region = mesh.hosts[host].region
        for other in hosts.indices { mesh.hosts[other].distances[region] = UInt64(seconds * 1e9) }
    }

    /// Pauses a node at the worst moment: after it has decided on an answer, but before the answer leaves.
    mutating func pauseBeforeAnswer(_ host: Int, seconds: Double) {
        run(seconds: 3) { $0.shardCalls.contains { $0.id != nil } }
        mesh.checkers.faulted()
        let distances = mesh.hosts[host].distances
        for region in mesh.hosts.map(\.region) { mesh.hosts[host].distances[region] = UInt64(seconds * 1e9) }
        mesh.run(for: .seconds(tick / 2))
        mesh.hosts[host].distances = distances
        mesh.pause(host, for: .seconds(seconds))
    }

    /// The node gives up its term, and stays a voter.
    mutating func resign(_ host: Int) {
        mesh.input(.drain, to: host)
        mesh.input(.undrain, to: host)
    }

    /// These voters get a higher ballot from a proposer that goes no further. They refuse the changes that are under way.
    mutating func outbid(_ register: RegisterKey, at targets: [Int]) {
        for target in targets {
            let voting = mesh.hosts[target].voting
            let keys = voting.voters.compactMap { mesh.hostOfID[$0] }.map { mesh.hosts[$0].key }
            guard let lineage = voting.lineage, let epoch = voting.epoch,
                let set = VoterSet(lineage: lineage, epoch: epoch, voters: keys.map(\.publicKey)),
                let rival = keys.first(where: { $0.id != mesh.hosts[target].id })
            else { continue }
            let ballot = Ballot(epoch: epoch, round: mesh.time / 1_000_000, node: rival.id, boot: 0)
            let prepare = VotingMessage.prepare(ballot, witnessed: keys.map { _ in 0 }, [register])
            let record = Forgery.record(16, VotingPacket.encode(prepare, set: set, key: rival))
            mesh.inject(Forgery.bytes(of: rival.id) + [0] + record, into: target)
        }
    }

    /// Stops all nodes, runs `recover-voters` on the backup of host 0 and `adopt` on the others, and starts them.
    mutating func recoverVoters() {
        for host in hosts.indices { killNode(host) }
        var (disk, key) = (mesh.hosts[0].disk, mesh.hosts[0].key)
        disk.rollBack()
        guard let recovery = try? VoterRecovery([.init(owner: key.id, restored: disk.restored)]) else {
            return checker.fail("story: the backup has no voters", now)
        }
        let lineage = Lineage(founder: key.publicKey, in: recovery.epoch.next, random: [1, 2, 3, 4, 5, 6])
        let registers = NumberRecovery(registers: recovery.registers, entries: recovery.entries).registers
        let founding = recovery.founding(lineage, by: key, registers: registers)
        for host in hosts.indices {
            mesh.hosts[host].disk.replace(with: host == 0 ? founding : Restored(rows: [.adopting(lineage)]))
            startNode(host)
        }
    }
}
