import GossipCore
import Membership
import Operations
import Sharding

/// What the agent runs beside a roster: the judge, the historian, and an action.
struct NodeOperations {
    /// What a reader would get now. It is at most a second old, and nil while the node is down.
    private(set) var assessment: Assessment?
    private var changes: ChangeStream?
    var historian = Historian()
    private(set) var rollout: Rollout?
    private var checkpoint: ActionCheckpoint?
    /// The requests of the action that wait for an answer.
    private(set) var questions: [RequestID] = []
    /// The history in the host's backup.
    private var backup = Historian()
    private var steps = 0

    /// Whether an action runs, or will when the node is back.
    var hasAction: Bool { rollout.map { $0.state == .running } ?? (checkpoint != nil) }

    /// Call it twice a second.
    mutating func step(at host: Int, in mesh: inout World) {
        guard mesh.hosts[host].isUp else { return assessment = nil }
        steps += 1
        if rollout == nil, let former = checkpoint.take() {
            rollout = Rollout(resuming: former, wall: mesh.wall(at: host), at: mesh.monotonic(at: host))
            questions = []
        }
        let isLeading = rollout?.state == .running
        if assessment == nil || steps.isMultiple(of: 2) || isLeading { assessment = mesh.assessment(host) }
        guard let assessment else { return }
        let now = mesh.monotonic(at: host)
        var stream = changes.take() ?? ChangeStream(assessment)
        send(historian.look(at: stream.batch(upTo: assessment), now: now), from: host, in: &mesh)
        changes = stream
        if isLeading { advanceRollout(assessment, at: host, in: &mesh) }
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

    /// The process has ended. Only the logbook, the cursors and the checkpoint are on the disk.
    mutating func onExit() { (assessment, changes, rollout, historian) = (nil, nil, nil, stored) }

    mutating func takeBackup() { backup = stored }
    mutating func restoreBackup() { historian = backup }

    private var stored: Historian {
        Historian(Logbook(Array(historian.book.entries())), cursors: historian.sync.cursors)
    }

    /// Leads an action.
    mutating func begin(_ rollout: Rollout) { (self.rollout, questions) = (rollout, []) }

    mutating func repeatRequest(with options: Rollout.Options) { rollout?.onRepetition(with: options) }

    private mutating func advanceRollout(_ assessment: Assessment, at host: Int, in mesh: inout World) {
        guard var rollout else { return }
        mesh.request(at: host) { .look($0, nil) }
        questions.removeAll { question in
            if let answer = mesh.shardAnswers.removeValue(forKey: question) {
                rollout.take(answer)
            } else if case .mayStop(let mayStop) = mesh.answers.removeValue(forKey: question) {
                rollout.take(mayStop: mayStop)
            } else {
                return false
            }
            return true
        }
        rollout.advance(assessment, at: mesh.monotonic(at: host))
        for order in rollout.takeOrders() {
            switch order {
            case .ticket(let ticket): mesh.input(.ticket(ticket), to: host)
            case .leadRestart(let application, let state):
                mesh.input(.leadRestart(application, state), to: host)
            case .leadDeploy(let application, let news): mesh.input(.leadDeploy(application, news), to: host)
            case .drain: mesh.input(.drain, to: host)
            case .undrain: mesh.input(.undrain, to: host)
            case .ask(let request): questions.append(mesh.send(request, to: host))
            case .prepareStop(let isForGood):
                questions.append(mesh.request(at: host) { .prepareStop($0, isForGood: isForGood) })
            }
        }
        self.rollout = rollout
        checkpoint = rollout.checkpoint(startedAt: WallTime(milliseconds: 0), at: mesh.wall(at: host))
    }
}
