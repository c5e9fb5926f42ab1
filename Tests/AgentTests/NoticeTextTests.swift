import GossipCore
import Membership
import Testing

@testable import Integrations
@testable import Operations
@testable import member_agent

@Suite("The text for a webhook")
struct NoticeTextTests {
    private func down(_ what: Phrase, subject: String = "asia", consequences: [Phrase] = []) -> Notice {
        Sample.notice(
            Problem(
                .clusterDown, subject, .down, since: WallTime(milliseconds: 1_800_000_000_000), what,
                why: "It is silent.", remedy: "Start it.", consequences: consequences))
    }

    private func over(_ notice: Notice) -> Notice {
        var notice = notice
        notice.secondsLasted = 250
        notice.headline = "The bot is up"
        return notice
    }

    private func message(
        _ notices: [Notice], _ template: String? = nil, link: String? = nil, dropped: Int = 0
    ) -> DiscordMessage {
        DiscordMessage(
            NoticeQueue.Batch(notices: notices, dropped: dropped), template: template, node: "node-a",
            link: link)
    }

    @Test("A message says whether the bots run, what is wrong, since when, and what to do")
    func problem() {
        let message = message(
            [down("asia #3 is down", consequences: ["Shard 4 has no bot"])], link: "http://a/")
        #expect(
            message.content == """
                **The bot is down.**
                \u{1F534} **asia #3 is down**, since <t:1800000000:T>. It is silent.
                - Shard 4 has no bot
                Start it.
                <http://a/>
                """)
    }

    @Test("Only the latest notice of a problem is shown")
    func latest() {
        let begun = down("asia #3 is down")
        #expect(
            message([begun, over(begun)]).content
                == "**The bot is up.**\n\u{1F7E2} Over after 4 min: No cluster of `asia` is missing its heartbeats any more."
        )
    }

    @Test(
        "A message is never longer than Discord's limit, and says how many notices are missing",
        arguments: [nil, "<@&12345> {news} {news}"])
    func length(template: String?) {
        let message = message((0..<400).map { down("\($0) is down", subject: "\($0)") }, template)
        #expect(message.content.utf16.count <= 2_000)
        #expect(message.content.utf16.count > 1_700)
        let shown = message.content.split(separator: "\n").count { $0.contains("\u{1F534}") }
        if template == nil { #expect(message.content.hasSuffix("\u{2026} and \(400 - shown) more")) }
    }

    @Test("The template has placeholders for the notices, the node and the link")
    func templates() {
        let news = [over(down("x"))]
        let text = message(news).content
        #expect(
            message(news, "{node} {link} {other}\n{news}", link: "http://a/").content
                == "`node-a` <http://a/> {other}\n" + text)
        #expect(message(news, "Attention").content == "Attention\n" + text)
        #expect(message(news, dropped: 3).content == text + "\n3 older messages were dropped.")
    }

    @Test("A name from outside cannot mention, format, or act as a placeholder")
    func hostile() {
        let message = message([down("\(node: "`@everyone` <@1>\n# {node}") [x](y) *z* @here")])
        #expect(
            message.content.contains(
                "**`'@\u{200B}everyone' <@\u{200B}1> # {node}` \\[x](y) \\*z\\* @\u{200B}here**"))
        #expect(message.allowedMentions == DiscordMessage.AllowedMentions())
    }

    @Test("Each kind of problem has its own all-clear, which does not repeat the alarm")
    func allClears() {
        let texts = Problem.Kind.allCases.map { kind in
            let problem = Problem(kind, "x", .down, "It is broken", why: "It fell.", remedy: "Mend it.")
            return message([over(Sample.notice(problem))]).content
        }
        #expect(Set(texts).count == texts.count)
        #expect(texts.allSatisfy { $0.contains("Over after 4 min: ") && !$0.contains("broken") })
    }

    @Test(
        "A command is shown exactly, or not at all",
        arguments: [
            ("bot@host", 20, true), ("'a`b'", 1, false), ("@everyone", 1, false), ("'a\nb'", 1, false),
            ("a-long-name", 300, false),
        ])
    func commands(name: String, count: Int, isShown: Bool) {
        let command = "member-agent forget-cluster" + String(repeating: " " + name, count: count)
        let problem = Problem(
            .clusterDown, "asia", .down, "It is down", why: "", remedy: "Run \(command: command)")
        let content = message([Sample.notice(problem)]).content
        #expect(content.contains("**It is down**") && content.utf16.count <= DiscordMessage.lengthMax)
        #expect(content.contains(isShown ? "`\(command)`" : "`member-agent doctor`"))
        #expect(content.contains("forget-cluster") == isShown)
    }

    @Test("Only the operator's text can mention users and roles")
    func mentions() {
        let mentions = message([down("x")], "<@&42> <@!7> <@8> @here <@x> {news} <@&42> <@7>").allowedMentions
        #expect(mentions.roles == ["42"] && mentions.users == ["7", "8"] && mentions.parse == ["everyone"])
    }

    @Test("The JSON for programs has the judgement's words")
    func document() {
        let batch = NoticeQueue.Batch(notices: [over(down("\(node: "a") is down"))], dropped: 2)
        let body = NoticeDocument(batch, node: "node-a", id: NodeID(high: 0, low: 1)).body
        #expect(
            String(decoding: body, as: UTF8.self) == """
                {"changes":[],"dropped":2,"node":"node-a","node_id":"00000000000000000000000000000001","notices":[\
                {"action":"none","at":"2027-01-15T08:00:00Z","consequences":[],"headline":"The bot is up","is_over":true,\
                "kind":"cluster down","remedy":"Start it.","severity":"down","subject":"asia",\
                "summary":"No cluster of asia is missing its heartbeats any more",\
                "what":"a is down","why":"It is silent."}]}
                """)
    }
}
