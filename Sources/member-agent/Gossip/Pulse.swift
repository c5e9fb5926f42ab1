import Console
import GossipCore
import GossipRuntime
import Membership
import NIOCore
import Synchronization
import ViewerHTTP

/// A task that runs on the gossip loop once a second. It proves that the loop turns, and checks the disk.
final class Pulse: Sendable {
    private struct State {
        var beatAt = NIODeadline.now()
        var diskDelay: DiskDelay?
        var isStopped = false
    }

    private static let period = TimeAmount.seconds(1)

    private let state = Mutex(State())
    private let store: StoreWriter
    private let mailbox: Mailbox<Letter>

    init(on loop: any EventLoop, store: StoreWriter, mailbox: Mailbox<Letter>) {
        self.store = store
        self.mailbox = mailbox
        schedule(on: loop)
    }

    /// Nodes on one machine share its clock, and would all wake at the same moment.
    private static let phase = UInt64.random(in: 0..<UInt64(period.nanoseconds))

    /// Other work that is due once a second runs then too, because waking the thread costs more than the work.
    static var nextBeat: NIODeadline {
        let period = UInt64(period.nanoseconds)
        let periods = (NIODeadline.now().uptimeNanoseconds + phase) / period
        return .uptimeNanoseconds((periods + 1) * period - phase)
    }

    func stop() { state.withLock { $0.isStopped = true } }

    private func schedule(on loop: any EventLoop) {
        loop.scheduleTask(deadline: Self.nextBeat) {
            guard !self.state.withLock({ $0.isStopped }) else { return }
            self.beat()
            self.schedule(on: loop)
        }
    }

    var vitals: NodeVitals {
        let due = state.withLock { $0.beatAt } + Self.period
        let disk = store.meter
        var vitals = NodeVitals()
        vitals.loopLagSeconds = max(0, Double((NIODeadline.now() - due).nanoseconds) / 1e9)
        vitals.droppedLogLines = ProcessLog.droppedLines
        vitals.diskWrites = disk.writes
        vitals.diskWriteSeconds = Double(disk.total.nanoseconds) / 1e9
        vitals.diskPendingSeconds = Double(disk.pending(at: Clocks.monotonic()).nanoseconds) / 1e9
        return vitals
    }

    private func beat() {
        store.probeIfIdle()
        let delay = store.meter.delay(at: Clocks.monotonic())
        let former = state.withLock { state in
            defer { (state.beatAt, state.diskDelay) = (.now(), delay) }
            return state.diskDelay
        }
        if delay != former { mailbox.tell(.diskDelay(delay)) }
    }
}
