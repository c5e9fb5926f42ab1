import NIOCore
import Synchronization

/// Shows each new picture to the chronicle, once in `Chronicle.period` at most. An idle node makes few pictures, and a timer
/// would wake its thread for nothing.
final class PictureWatch: Sendable {
    private let chronicle: Chronicle
    private let service: any NodeService
    private let loop: any EventLoop
    private let isStopped = Atomic(false)

    init(_ chronicle: Chronicle, _ service: any NodeService, on loop: any EventLoop) {
        self.chronicle = chronicle
        self.service = service
        self.loop = loop
        look(at: .now())
    }

    func stop() { isStopped.store(true, ordering: .relaxed) }

    private func look(at time: NIODeadline) {
        guard !isStopped.load(ordering: .relaxed) else { return }
        loop.scheduleTask(deadline: time) {
            let next = NIODeadline.now() + Chronicle.period
            // In this order, so that no picture falls between the two.
            self.service.onNextPicture { self.look(at: next) }
            self.chronicle.observe(self.service.assessment)
        }
    }
}
