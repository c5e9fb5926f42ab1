import GossipCore
import Membership
import NIOHTTP1
import Testing

@testable import AgentClient
@testable import AgentSettings
@testable import Integrations
@testable import member_agent

@Suite("Reading Prometheus")
struct PrometheusTests {
    private func settings(_ flags: [Setting: String] = [:]) throws -> PrometheusSettings {
        let flags = flags.merging([.prometheusURL: "http://prometheus.test"]) { own, _ in own }
        let settings = try PrometheusSettings(
            SettingsReader(flags: flags, environment: [:]), namespace: "discord")
        return try #require(settings)
    }

    private func sentence(_ flags: [Setting: String]) -> String {
        do {
            _ = try settings(flags)
            return ""
        } catch {
            return "\(error)"
        }
    }

    private func refusal(_ status: Int, _ body: String, secrets: [Secret] = []) -> PrometheusRefusal {
        PrometheusRefusal(
            HTTPResponse(status: status, headers: [:], body: Array(body.utf8)), secrets: secrets)
    }

    @Test(
        "A selector is read as PromQL has it, or as a shell leaves it",
        arguments: [
            (#"a="b""#, #"a="b""#), (#"{ a = "b,\"}" , c!~'d.*', }"#, #"a="b,\"}",c!~'d.*'"#),
            ("a=b-1,c=~d.*|e", #"a="b-1",c=~"d.*|e""#),
        ])
    func selector(typed: String, meant: String) throws {
        let series = try settings([.prometheusSelector: typed]).series
        #expect(series.select("guilds") == "discord_guilds{\(meant)}")
    }

    @Test(
        "Anything else is refused at the start",
        arguments: [
            "production", "a=", "a==b", #"a="b"#, #"a="b" c="d""#, #"a="b"} or up{"#, "a=\u{201C}b\u{201D}",
            "1=b",
        ])
    func wrongSelector(typed: String) {
        #expect(
            sentence([.prometheusSelector: typed]).contains("--prometheus-selector must be label matchers"))
    }

    @Test(
        "Each metric in each query has the selector and the chosen label", arguments: PrometheusQuery.allCases
    )
    func queries(query: PrometheusQuery) throws {
        let text = query.text(
            try settings([.prometheusSelector: "mesh=a", .prometheusClusterLabel: "bot"]).series)
        #expect(text.ranges(of: "discord_").count == text.ranges(of: #"{mesh="a""#).count)
        #expect(text.contains("by (bot") && !text.contains("cluster"))
    }

    @Test(
        "The cluster label must be a name that the queries leave alone",
        arguments: ["a b", "shard", "1a", "a)"])
    func wrongLabel(label: String) {
        #expect(sentence([.prometheusClusterLabel: label]).contains("--prometheus-cluster-label must name"))
    }

    @Test("Headers come from a file, which is read anew")
    func headers() throws {
        let directory = try TemporaryDirectory()
        let path = try directory.write(
            "\u{FEFF}# Mimir\r\nX-Scope-OrgID: a|b # both\r\n\r\nX-Key : \"c:d\"", to: "headers")
        let settings = try settings([.prometheusHeadersFile: path])
        let headers = try settings.credentials().headers
        #expect(headers["X-Scope-OrgID"] == ["a|b"] && headers["X-Key"] == ["c:d"])
        _ = try directory.write("X-Key: e", to: "headers")
        #expect(try settings.credentials().headers["X-Key"] == ["e"])
    }

    @Test(
        "A wrong file of headers is named with its line, and never quoted",
        arguments: [
            ("# x\nhush", "Line 2"), ("A: hush\na: hush", "repeats"), ("A: hush\u{E4}", "ASCII"),
            ("", "no header"),
            ("Content-Length: hush", "content-length"), ("authorization: hush", "remove one"),
        ])
    func wrongHeaders(text: String, named: String) throws {
        let directory = try TemporaryDirectory()
        let path = try directory.write(text, to: "headers")
        let sentence = sentence([.prometheusHeadersFile: path, .prometheusURL: "http://a:b@prometheus.test"])
        #expect(sentence.contains(named) && !sentence.contains("hush"))
    }

    @Test(
        "An error has Prometheus's own text",
        arguments: [
            (422, #"{"status":"error","error":"too many\nsamples."}"#, "HTTP status 422: too many samples"),
            (401, "no org id\n", "HTTP status 401: no org id"),
            (502, "<html>Bad Gateway", "It answers with status 502"),
            (200, "hello", "Its answer is not that of Prometheus's query API"),
        ])
    func errors(status: Int, body: String, shown: String) {
        #expect(refusal(status, body).summary == shown)
    }

    @Test("An error shows no secret, also if it is echoed in part or escaped")
    func secrets() throws {
        let directory = try TemporaryDirectory()
        let path = try directory.write("X-Key: abcdef0123456789", to: "headers")
        let settings = try settings([
            .prometheusHeadersFile: path, .prometheusURL: "http://me:p%40hush@prometheus.test/tenant7",
        ])
        let (headers, secrets) = try settings.credentials()
        let echo = "key abcdef01.. of me:p%40hush at /tenant7, \(headers["Authorization"][0]) is wrong"
        #expect(
            refusal(403, echo, secrets: secrets).description
                == "HTTP status 403: key (secret).. of (secret):(secret)%(secret) at /(secret), Basic (secret) is wrong"
        )
        #expect(
            refusal(500, String(repeating: "long ", count: 9_000)).summary.utf8.count
                == PrometheusStatus.textBytesMax)
    }

    @Test("An error whose text differs at each reading changes the notice seldom")
    func changingError() throws {
        var review = PrometheusReview(try settings().series, period: .seconds(15))
        let shown = (0..<16).map { review.onFailure(refusal(500, "request \($0)")).failure }
        #expect(Set(shown) == ["HTTP status 500: request 0", "HTTP status 500: request 8"])
        #expect(review.onFailure(refusal(401, "who")).failure == "HTTP status 401: who")
    }

    @Test("Values of a label that two bots have are withheld at once, and reported if that lasts")
    func ambiguous() throws {
        let rows = [#""bot":"a""#, #""bot":"b""#, #""bot":"b","rollcall_fact":"ambiguous""#]
            .map { #"{"metric":{\#($0)},"value":[1,"7"]}"# }.joined(separator: ",")
        let body = #"{"status":"success","data":{"result":[\#(rows)]}}"#
        var reading = PrometheusReading(clusterLabel: "bot", secrets: [])
        try reading.take(HTTPResponse(status: 200, headers: [:], body: Array(body.utf8)), for: .guilds)
        let usable = Set(reading.reports.keys)
        #expect(usable.map(\.text) == ["a"])

        var review = PrometheusReview(try settings().series, period: .seconds(15))
        let clusters = usable.union(reading.ambiguous).map {
            PrometheusReview.Cluster(identity: $0, upSeconds: 999)
        }
        for _ in 0..<PrometheusReview.patience {
            #expect(
                review.onReading(usable: usable, shared: reading.ambiguous, clusters) == PrometheusStatus())
        }
        let status = review.onReading(usable: usable, shared: reading.ambiguous, clusters)
        #expect(status.isAmbiguous && status.failure == "Different bots report as b")
        #expect(
            review.onReading(usable: usable.union(reading.ambiguous), shared: [], clusters)
                == PrometheusStatus())
    }
}
