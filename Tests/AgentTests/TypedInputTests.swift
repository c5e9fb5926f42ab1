import ArgumentParser
import GossipCore
import Membership
import Sharding
import TestTraits
import Testing

@testable import AgentSettings
@testable import Console
@testable import GossipRuntime
@testable import Integrations
@testable import Operations
@testable import member_agent

@Suite("Input as people type and save it")
struct TypedInputTests {
    private func settings(_ variables: [String: String] = [:], envFile: String = "", config: String = "{}")
        throws -> RunSettings
    {
        let directory = try TemporaryDirectory()
        let files = [
            "HOME": "/absent", "ROLLCALL_ENV_FILE": try directory.write(envFile, to: ".env"),
            "ROLLCALL_CONFIG": try directory.write(config, to: "rollcall.json"),
        ]
        defer { withExtendedLifetime(directory) {} }
        return try RunOptions.parse([]).flags.settings(environment: files.merging(variables) { $1 })
    }

    @Test("All Unicode encodings give the same text", arguments: ["", "\u{FEFF}"], ["\n", "\r\n", "\r"])
    func encodings(mark: String, end: String) {
        let text = "\(mark)a\(end)\u{1F600}"
        let wide = text.unicodeScalars.map(\.value)
        let forms: [[UInt8]] = [
            Array(text.utf8), Array(text.utf16).withUnsafeBytes { Array($0) },
            text.utf16.map(\.byteSwapped).withUnsafeBytes { Array($0) }, wide.withUnsafeBytes { Array($0) },
            wide.map(\.byteSwapped).withUnsafeBytes { Array($0) },
        ]
        for form in forms { #expect(TypedText.utf8(form) == Array("a\n\u{1F600}".utf8)) }
    }

    @Test(
        "Quotes and blanks are no part of a variable", .slow,
        arguments: ["X\r", " X ", "\"X\"\r", "'X'", "\u{201C}X\u{201D}", "\u{FEFF}X"])
    func variables(form: String) throws {
        let plain = ["MAX_SECONDS": "30", "ROLLCALL_TOKEN": "a,b", "BOT_TOKEN": "t", "ARGUS_FLEET_PORT": "7"]
        let read = try settings(plain.mapValues { form.replacing("X", with: $0) })
        #expect(read.roster.shardTerms.promise == .seconds(30) && read.http.port == 7)
        #expect(read.access.viewerTokens.prefix(2) == ["a", "b"])
        #expect(read.shards.applications[0].botToken?.secret.text == "t")
        let key = form.replacing("X", with: String(repeating: "A", count: 43) + "=")
        #expect(try GroupKeyText.parse(Array(key.utf8), name: "key").count == 1)
    }

    @Test("The configuration may have comments, and the first of two equal keys counts")
    func comments() throws {
        let read = try settings(
            config:
                "# a\n{ // b\n\"region\": \"a//\\u00e9\", /* c\n*/ \"max_clusters\": 1e2,\n\"region\": \"x\",}"
        )
        #expect(read.region == "a//\u{E9}" && read.roster.clustersMax == 100)
        #expect(read.warnings.contains { $0.hasSuffix("line 5) has no effect; line 3 already sets it") })
    }

    @Test(
        "An error in a file names file, line and cause, but no secret", .slow,
        arguments: [
            ("{\n\"token\": \"hunter2\"\n\"name\": \"n\"}", "comma"),
            ("{\n\"token\": \u{201C}hunter2\u{201D}}", "curly"),
            ("{\n\"token\": hunter2}", "double quotes"), ("{\n\"token\": \"hunter2}", "closing quote"),
            ("{\n\"max-shard\": 1}", "max_shards"), ("{\n\"max_seconds\": NaN}", "must be a number"),
            ("\nSECRET hunter2", "NAME=VALUE"), ("\nSECRET=\"hunter2\nA=b", "closing quote"),
            ("\nSECRET=${hunter2}", "not set"), ("\nMAX_SECONDS=soon", "must be a number"),
            ("\nARGUS_FLEET_PORT=x", "port"),
        ])
    func errors(text: String, cause: String) throws {
        let isJSON = text.hasPrefix("{")
        let failure = try #require(throws: Failure.self) {
            try isJSON ? settings(config: text) : settings(envFile: text)
        }
        for part in [isJSON ? "rollcall.json" : ".env", "line 2", cause] {
            #expect(failure.description.contains(part))
        }
        #expect(!failure.description.contains("hunter2"))
    }

    @Test("The environment file ranks between the environment and the configuration")
    func envFile() throws {
        let file = """
            export ROLLCALL_REGION=file
            ZONE = a#1 # comment
            ROLLCALL_NAME="${ZONE}-${NONE:-b}"
            SECRET='${x}'
            OTHER="${UNSET}
            MAX_SECONDS=9"
            """
        let read = try settings(["ARGUS_FLEET_GROUP": "own"], envFile: file, config: #"{"name": "n"}"#)
        #expect(
            read.region == "own" && read.name == "a#1-b" && read.roster.shardTerms.promise == .seconds(60))
        #expect(read.shards.applications[0].secrets == [Secret("${x}")] && read.warnings.isEmpty)
    }

    @Test("Variables without effect are named, and those of other programs change nothing")
    func strays() throws {
        let read = try settings([
            "ROLLCALL_MAX_SHARD": "4", "SECRET": "other", "ROLLCALL_TOKEN": "t", "ROLLCALL_SERVICE_HOST": "x",
            "ARGUS_FLEET_PORT": "tcp://10.0.0.1:1",
        ])
        #expect(read.warnings.count == 2 && read.warnings[0].hasSuffix("did you mean ROLLCALL_MAX_SHARDS?"))
        #expect(read.shards.applications[0].secrets == [Secret("t")] && read.http.port == 9190)
    }

    @Test("Argus's address yields to ours, but not to the image's preset", .slow)
    func address() throws {
        #expect(try settings(["ARGUS_FLEET_HOST": "::"]).http.description == "[::]:9190")
        var variables = ["ARGUS_FLEET_PORT": "7", "ROLLCALL_HTTP": "0.0.0.0:9190"]
        #expect(try settings(variables).http.port == 9190)
        variables["ROLLCALL_IN_IMAGE"] = "1"
        #expect(try settings(variables).http.description == "0.0.0.0:7")
    }

    @Test("Webhooks get no control or bidi characters")
    func webhooks() {
        let name = "a\u{202E}\u{1B}\u{9B}"
        let problem = Problem(
            .clusterDown, name, .down, "\(fleet: name)", why: "\(name)", remedy: "\(command: name)")
        let batch = NoticeQueue.Batch(notices: [Sample.notice(problem)], dropped: 0)
        let content = DiscordMessage(batch, template: nil, node: name, link: nil).content
        #expect(content.unicodeScalars.allSatisfy { $0 == "\n" || !VisibleText.isControl($0) })
        let body = String(
            decoding: NoticeDocument(batch, node: name, id: NodeID(high: 0, low: 1)).body, as: UTF8.self)
        #expect(body.contains(#""what":"a<U+202E><U+001B><U+009B>""#))
        #expect(body.unicodeScalars.allSatisfy { !VisibleText.isControl($0) })
    }
}
