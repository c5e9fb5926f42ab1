import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import NIOPosix
import TestTraits
import Testing

@testable import AgentClient
@testable import AgentSettings
@testable import GossipRuntime
@testable import Integrations
@testable import Operations
@testable import member_agent

@Suite("Sending changes to a webhook", .realTime)
struct NoticeCourierTests {
    private func notice(_ number: Int) -> Notice { Sample.notice(number) }

    private func bringer(
        _ kind: NoticeCourier.Kind, _ service: FakeService, _ lines: LogLines
    ) -> NoticeCourier {
        let address = service.address.appending("/api/webhooks/1/hunter2")
        return NoticeCourier(
            kind, to: NoticeSettings.Hook(address: address, origin: "WEBHOOK_URL"),
            client: WebClient(group: MultiThreadedEventLoopGroup.singleton),
            node: ("node-a", NodeID(high: 0, low: 1)),
            log: lines.logger)
    }

    /// Waits until the server has this many requests. The time limit of the test ends the wait.
    private func wait(for count: Int, at service: FakeService) async throws {
        while service.asked.count < count { try await Task.sleep(for: .milliseconds(2)) }
    }

    @Test("A burst is one message, and the log does not show the webhook's URL", .timeLimit(.minutes(3)))
    func burst() async throws {
        let lines = LogLines()
        try await FakeService.run([FakeService.Reply(status: .noContent)]) { service in
            let courier = bringer(.discord(content: "{news}"), service, lines)
            let now = Clocks.monotonic()
            courier.look([notice(1)], at: now)
            courier.look([notice(2)], at: now + .seconds(1))
            courier.look([], at: now + NoticeQueue.gather)
            try await wait(for: 1, at: service)
            await courier.finish(within: .seconds(20), on: MultiThreadedEventLoopGroup.singleton.next())
            let asked = try #require(service.asked.first)
            #expect(service.asked.count == 1)
            #expect(asked.method == .POST && asked.path == "/api/webhooks/1/hunter2?wait=true")
            #expect(asked.headers["Content-Type"] == ["application/json"])
            #expect(asked.body.contains("node 2 is dead"))
        }
        #expect(lines.all.count == 1 && !lines.all.contains { $0.contains("hunter") })
    }

    @Test(
        "Changes that a webhook did not accept are sent again, together with new ones",
        .timeLimit(.minutes(3)))
    func again() async throws {
        let lines = LogLines()
        let replies = [
            FakeService.Reply(isGiven: false), FakeService.Reply(status: .badGateway), FakeService.Reply(),
        ]
        try await FakeService.run(replies) { service in
            let courier = bringer(.generic, service, lines)
            var now = Clocks.monotonic()
            courier.look([notice(1)], at: now)
            for count in 1...3 {
                while service.asked.count < count {
                    now = now + .seconds(1_000)
                    courier.look([], at: now)
                    try await Task.sleep(for: .milliseconds(2))
                }
                if count == 1 { courier.look([notice(2)], at: now) }
            }
            #expect(service.asked.allSatisfy { $0.body.contains(#""subject":"n1""#) })
            #expect(service.asked.last?.body.contains(#""subject":"n2""#) == true)
        }
        #expect(lines.all.contains { $0.contains("WARNING webhook did not accept the changes") })
        #expect(!lines.all.contains { $0.contains("hunter") })
    }

    @Test(
        "At shutdown the rest is sent at once, without waiting for a silent webhook",
        .timeLimit(.minutes(3)))
    func end() async throws {
        try await FakeService.run([FakeService.Reply()]) { service in
            let courier = bringer(.generic, service, LogLines())
            courier.look([notice(1)], at: Clocks.monotonic())
            await courier.finish(within: .seconds(20), on: MultiThreadedEventLoopGroup.singleton.next())
            #expect(service.asked.count == 1)
        }
        let nobody = try #require(WebAddress("http://127.0.0.1:1/hunter2"))
        let courier = NoticeCourier(
            .generic, to: NoticeSettings.Hook(address: nobody, origin: "ROLLCALL_WEBHOOK_URL"),
            client: WebClient(group: MultiThreadedEventLoopGroup.singleton),
            node: ("node-a", NodeID(high: 0, low: 1)),
            log: LogLines().logger)
        courier.look([notice(1)], at: Clocks.monotonic())
        await courier.finish(within: .seconds(20), on: MultiThreadedEventLoopGroup.singleton.next())
    }

    @Test(
        "A refusal is a failure until the next delivery, with Discord's reason but no token",
        .timeLimit(.minutes(3)))
    func failure() async throws {
        let lines = LogLines()
        let refusal = FakeService.Reply(
            status: .notFound, body: #"{"message":"Webhook hunter2 is unknown","code":10015}"#)
        try await FakeService.run([refusal, FakeService.Reply()]) { service in
            let courier = bringer(.discord(content: nil), service, lines)
            courier.look([notice(1)], at: Clocks.monotonic())
            courier.look([], at: Clocks.monotonic() + NoticeQueue.gather)
            while courier.failure == nil { try await Task.sleep(for: .milliseconds(2)) }
            #expect(
                courier.failure?.reason
                    == "The webhook answered with status 404: Webhook ... is unknown (code 10015)")
            courier.look([], at: Clocks.monotonic() + NoticeQueue.refusedPause)
            while !courier.isIdle { try await Task.sleep(for: .milliseconds(2)) }
            #expect(courier.failure == nil)
        }
        #expect(!lines.all.contains { $0.contains("hunter") })
    }

    @Test("After a 429 of API v6 the alarm is sent again within seconds", .timeLimit(.minutes(3)))
    func limited() async throws {
        let limit = FakeService.Reply(status: .tooManyRequests, headers: ["Retry-After": "1500"])
        try await FakeService.run([limit, FakeService.Reply()]) { service in
            let courier = bringer(.discord(content: nil), service, LogLines())
            courier.look([notice(1)], at: Clocks.monotonic())
            while !courier.isIdle {
                courier.look([], at: Clocks.monotonic() + .seconds(3))
                try await Task.sleep(for: .milliseconds(2))
            }
            #expect(service.asked.count == 2)
        }
    }

    @Test(
        "The unit of Retry-After follows from the version of the API",
        arguments: [
            ("/api/webhooks/1/v9", #"{"retry_after":2500}"#, 2.5), ("/api/v7/webhooks/1/t", "", 2.5),
            ("/api/gateway/bot", "", 2.5), ("/api/v10/webhooks/1/t", #"{"retry_after":2500}"#, 2_500),
            ("/hook?to=/api/x", "", 2_500), ("/api/webhooks/1/t", "error code: 1015", 2_500),
        ])
    func units(path: String, body: String, seconds: Double) throws {
        let response = HTTPResponse(status: 429, headers: ["Retry-After": "2500"], body: Array(body.utf8))
        let address = try #require(WebAddress("https://discord.example" + path))
        #expect(NoticeQueue.Outcome(response, discord: address) == .limited(.seconds(seconds)))
        #expect(NoticeQueue.Outcome(response) == .limited(.seconds(2_500)))
    }

    @Test("A URL without a version that answers in seconds is not asked too early")
    func newDefault() throws {
        let response = HTTPResponse(
            status: 429, headers: ["Retry-After": "65", "X-RateLimit-Reset-After": "64.5"], body: [])
        let address = try #require(WebAddress("https://discord.example/api/webhooks/1/t"))
        #expect(DiscordReply.pause(response, from: address) == .seconds(64.5))
    }

    @Test("wait=true keeps the rest of the query")
    func query() throws {
        let address = try #require(WebAddress("http://127.0.0.1/hook?wait=false&thread_id=7"))
        #expect(DiscordWebhook.confirming(address).path == "/hook?thread_id=7&wait=true")
    }

    @Test(
        "The status decides whether to retry",
        arguments: [
            (204, NoticeQueue.Outcome.delivered), (400, .rejected), (404, .refused), (301, .refused),
            (429, .limited(.seconds(7))), (500, .failed), (408, .failed),
        ])
    func statuses(status: Int, outcome: NoticeQueue.Outcome) {
        let response = HTTPResponse(status: status, headers: ["Retry-After": "7"], body: [])
        #expect(NoticeQueue.Outcome(response) == outcome)
    }
}
