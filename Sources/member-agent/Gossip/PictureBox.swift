import Membership
import Synchronization

/// Holds the newest picture. Readers on any thread get it without waiting for the gossip loop.
final class PictureBox: Sendable {
    private let picture: Mutex<FleetPicture>
    private let wake = Mutex<(@Sendable () -> Void)?>(nil)

    init(_ picture: FleetPicture) { self.picture = Mutex(picture) }

    var current: FleetPicture {
        get { picture.withLock { $0 } }
        set {
            picture.withLock { $0 = newValue }
            wake.withLock { $0.take() }?()
        }
    }

    /// Calls `wake` once, after the next picture. It replaces an earlier one.
    func onNext(_ wake: @escaping @Sendable () -> Void) { self.wake.withLock { $0 = wake } }
}
