import GossipCore
import Membership
import Operations
import Sharding

/// What the agent runs beside a roster: the judge, the historian, and a restart or an evacuation.
struct NodeOperations {
    /// What a reader would get now. It is at most a second old, and nil while the node is down.
    private(set) var assessment: Assessment?
    private var changes: ChangeStream?
    var historian = Historian()
    private(set) var rollout: Rollout?
    /// The history in the host's backup.
    private var backup = Historian()
    private var steps = 0

    /// Call it twice a second.
    mutating func step(at host: Int, in mesh: inout World) {
        guard mesh.hosts[host].isUp else { return assessment = nil }
        steps += 1
        let isLeading = rollout?.state == .running
        if assessment == nil || steps.isMultiple(of: 2) || isLeading { assessment = mesh.assessment(host) }
        guard let assessment else { return }
        let now = mesh.monotonic(at: host)
        var stream = changes.take() ?? ChangeStream(assessment)
        send(historian.look(at: stream.batch(upTo: assessment), now: now), from: host, in: &mesh)
        changes = stream
        if isLeading { advanceRollout(assessment.picture, at: host, in: &mesh) }
    }

    mutating func receive(_ bytes: [UInt8], from sender: NodeID, at host: Int, in mesh: inout World) {
        send(historian.receive(bytes, from: sender, at: mesh.monotonic(at: host)), from: host, in: &mesh)
    }

    private func send(_ messages: [HistorySync.Message], from host: Int, in mesh: inout World) {
        for message in messages { mesh.input(.history(to: message.to, message.bytes), to: host) }
    }

    /// The node is about to stop cleanly.
    mutating func onStop(at wall: WallTime) {
        if let assessment { historian.onStop(of: assessment.picture.status.own, at: wall) }
    }

    /// The process has ended. Only the logbook and the cursors are on the disk.
    mutating func onExit() { (assessment, changes, rollout, historian) = (nil, nil, nil, stored) }

    mutating func takeBackup() { backup = stored }
    mutating func restoreBackup() { historian = backup }

    private var stored: Historian {
        Historian(Logbook(Array(historian.book.entries())), cursors: historian.sync.cursors)
    }

    /// Leads a restart or an evacuation.
    mutating func begin(_ rollout: Rollout, at host: Int, in mesh: inout World) {
        self.rollout = rollout
        if rollout.goal == .evacuate { mesh.input(.drain, to: host) }
        announce(at: host, in: &mesh)
    }

    private mutating func advanceRollout(_ picture: FleetPicture, at host: Int, in mesh: inout World) {
        mesh.request(at: host) { .look($0, nil) }
        if let request = rollout?.advance(picture, at: mesh.monotonic(at: host)) {
            mesh.send(request, to: host)
        }
        if rollout?.state != .running { announce(at: host, in: &mesh) }
        if rollout?.isFinishing == true { rollout?.finish(mayStop: true) }
    }

    private func announce(at host: Int, in mesh: inout World) {
        guard let rollout, case .restart(let name, shard: nil) = rollout.goal else { return }
        mesh.input(.leadRestart(ApplicationID(name: name), rollout.orderState), to: host)
    }
}
