import Dispatch
import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Synchronization
import TestTraits
import Testing

@testable import Console
@testable import GossipRuntime
@testable import ViewerHTTP
@testable import member_agent

@Suite("A blocked log, a stuck loop and a slow disk", .realTime)
struct VitalsTests {
    @Test("A full log queue drops and counts lines, and reports the gap when the reader is back")
    func blockedLog() {
        let reader = DispatchGroup()
        reader.enter()
        let written = Mutex<[String]>([])
        let queue = LogQueue(bytesMax: 3) { line in
            reader.wait()
            written.withLock { $0.append(line) }
            return true
        } reportGap: { count in
            written.withLock { $0.append("gap of \(count)") }
        }
        for line in 0..<10 { queue.append("\(line)") }
        #expect(queue.droppedLines == 7)
        reader.leave()
        queue.flush(within: .seconds(60))
        #expect(written.withLock { $0 } == ["0", "1", "2", "gap of 7"])
    }

    @Test("The health check fails while the gossip loop is stuck", .timeLimit(.minutes(5)))
    func stuckLoop() async throws {
        let directory = try TemporaryDirectory()
        try await TestAgent.run(TestAgent.settings(directory)) { agent, service, loop in
            let responder = Responder(
                configuration: agent.viewerConfiguration(agent.settings), service: service)
            func wait(for status: UInt) async throws {
                while responder.health("ok").status.code != status {
                    try await Task.sleep(for: .milliseconds(50))
                }
            }
            let gate = DispatchSemaphore(value: 0)
            do {
                defer { gate.signal() }
                loop.execute { gate.wait() }
                try await wait(for: 503)
            }
            try await wait(for: 200)
        }
    }

    @Test("Most of the last writes decide whether a disk is slow, and an unfinished one whether it hangs")
    func disk() {
        var meter = DiskMeter()
        var now = Instant.zero
        let delays = [3_000, 260, 260, 1, 1, 1].map { milliseconds in
            meter.begin(at: now)
            now = now + .milliseconds(milliseconds)
            meter.end(at: now)
            return meter.delay(at: now)
        }
        let slow = DiskDelay.slow(milliseconds: 250)
        #expect(delays == [nil, nil, slow, slow, slow, nil])
        #expect(!meter.isProbeDue(at: now) && meter.isProbeDue(at: now + .seconds(1)))
        meter.begin(at: now)
        #expect(meter.delay(at: now + .seconds(4)) == nil && meter.delay(at: now + .seconds(5)) == .hung)
        #expect(!meter.isProbeDue(at: now + .seconds(60)))
    }
}
