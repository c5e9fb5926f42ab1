import GossipCore
import Testing

@testable import Sharding

@Suite("Requests of a node's bots")
struct BotRequestsTests {
    @Test("A cut-off node gives back only the requests that it has sent")
    func givesBackWhatItSent() {
        var requests = BotRequests(own: NodeID(high: 0, low: 1), boot: 1, terms: ShardTerms())
        requests.know(voters: [NodeID(high: 0, low: 2)])
        var messages: [BotRequests.Message?] = []
        for second in 0..<30 {
            let now = Instant.zero + .seconds(second)
            if second % 5 == 0 {
                let request = SessionID(high: 1, low: UInt64(second))
                messages.append(
                    requests.ask(
                        nil, ApplicationID(name: "bot"), .connect(request, instance: 0, cluster: 0), at: now))
            }
            for message in requests.wake(at: now).messages { messages.append(message) }
        }
        var (sent, givenBack) = (Set<SessionID>(), Set<SessionID>())
        for case .question(_, _, let question)? in messages.map({ $0?.message }) {
            if let wish = question.wish { sent.insert(wish.request) }
            if case .giveBack(let request) = question { givenBack.insert(request) }
        }
        #expect(sent == [SessionID(high: 1, low: 0)])
        #expect(givenBack == sent)
    }

    @Test("A relayed answer begins a detour, unless it is the first after a cut", arguments: [false, true])
    func detour(isAfterCut: Bool) throws {
        let (coordinator, relay) = (NodeID(high: 0, low: 2), NodeID(high: 0, low: 3))
        let application = ApplicationID(name: "bot")
        let beat = ShardQuestion.beat(SessionID(high: 1, low: 1), SessionReport())
        var requests = BotRequests(own: NodeID(high: 0, low: 1), boot: 1, terms: ShardTerms())
        requests.know(voters: [coordinator, relay])
        requests.know(coordinator, of: application)
        var now = Instant.zero
        if isAfterCut {
            _ = requests.ask(nil, application, beat, at: now)
            now = now + .seconds(20)
            _ = requests.wake(at: now)
        }
        _ = requests.ask(nil, application, beat, at: now)
        now = now + .seconds(1)
        let repeated = requests.wake(at: now).messages
        guard case .question(let number, _, _)? = repeated.first(where: { $0.to == relay })?.message else {
            Issue.record("the relay is not asked")
            return
        }
        _ = requests.answered(number, .notFound, by: relay, at: now)
        #expect(requests.ask(nil, application, beat, at: now)?.to == (isAfterCut ? coordinator : relay))
    }
}
