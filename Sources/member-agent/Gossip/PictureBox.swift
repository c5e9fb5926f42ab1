import Membership
import Operations
import Synchronization

/// Holds the newest picture. Readers on any thread get it without waiting for the gossip loop.
final class PictureBox: Sendable {
    private let newest: Mutex<Assessment>
    private let wake = Mutex<(@Sendable () -> Void)?>(nil)

    /// Whether members have changed since the newest picture.
    let lacksMembers = Atomic(false)

    init(_ first: Assessment) { newest = Mutex(first) }

    var current: FleetPicture { assessment.picture }

    var assessment: Assessment {
        get { newest.withLock { $0 } }
        set {
            newest.withLock { $0 = newValue }
            wake.withLock { $0.take() }?()
        }
    }

    /// Calls `wake` once, after the next picture. It replaces an earlier one.
    func onNext(_ wake: @escaping @Sendable () -> Void) { self.wake.withLock { $0 = wake } }
}
