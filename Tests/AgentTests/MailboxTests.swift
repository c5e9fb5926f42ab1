import GossipCore
import Synchronization
import Testing

@testable import member_agent
@testable import GossipRuntime

@Suite("The mailbox")
struct MailboxTests {
    @Test("Many letters cause one wake-up until the loop has taken them")
    func oneWakeUp() {
        let mailbox = Mailbox<Letter>()
        let wakes = Mutex(0)
        mailbox.open { wakes.withLock { $0 += 1 } }
        for _ in 0..<100 { mailbox.post(.seeds([], isFirstSeed: false)) }
        #expect(wakes.withLock { $0 } == 1)
        var letters: [Letter] = []
        mailbox.take(emptied: &letters)
        #expect(letters.count == 100)
        mailbox.post(.leave)
        #expect(wakes.withLock { $0 } == 2)
        mailbox.take(emptied: &letters)
        #expect(letters.count == 1)
    }

    @Test("Letters that are posted before the loop runs wait for it")
    func early() {
        let mailbox = Mailbox<Letter>()
        mailbox.post(.leave)
        let wakes = Mutex(0)
        mailbox.open { wakes.withLock { $0 += 1 } }
        #expect(wakes.withLock { $0 } == 1)
    }
}
