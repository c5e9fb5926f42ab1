import Console
import FoundationEssentials
import GossipCore
import Membership
import Operations

/// A batch of notices as a message for a Discord webhook, of at most 2,000 characters. Only the operator's own text can
/// mention users or roles.
struct DiscordMessage: Encodable, Equatable {
    var content: String
    var allowedMentions: AllowedMentions

    struct AllowedMentions: Encodable, Equatable {
        var parse: [String] = []
        var roles: [String] = []
        var users: [String] = []
    }

    /// Discord's limit. Counted in UTF-16, which is never less than Discord's own count.
    static let lengthMax = 2_000
    private static let markdown = Set(#"\*_~|[`"#.unicodeScalars)

    /// - Parameters:
    ///   - template: text with the placeholders `{news}`, `{node}` and `{link}`; without `{news}` the notices follow.
    ///   - node: the name of this node.
    ///   - link: the address of its view; nil if it serves none.
    init(_ batch: NoticeQueue.Batch, template: String?, node: String, link: String?) {
        self.init(count: batch.notices.count, template: template, node: node, link: link) {
            Self.news(batch, room: $0)
        }
    }

    /// A test. It mentions the same users and roles as an alarm.
    init(testFrom node: String, template: String?, link: String?) {
        self.init(count: 0, template: template, node: node, link: link) { room in
            String("**This is a test.** Node \(Self.quoted(node)) can send alarms here.".prefix(room))
        }
    }

    /// - Parameter makeNews: gets the number of characters that are left for it.
    private init(count: Int, template: String?, node: String, link: String?, makeNews: (Int) -> String) {
        var template = template ?? (link == nil ? "{news}" : "{news}\n{link}")
        if !template.contains("{news}") { template += "\n{news}" }
        let values = [
            "node": Self.quoted(node), "link": link.map { "<\($0)>" } ?? "",
            "count": String(count),
        ]
        let fixed = Self.fill(template, values.merging(["news": ""]) { $1 })
        let places = template.split(separator: "{news}", omittingEmptySubsequences: false).count - 1
        let room = max(0, Self.lengthMax - fixed.utf16.count) / max(1, places)
        let news = makeNews(room)
        content = Self.fill(template, values.merging(["news": news]) { $1 })
        allowedMentions = Self.mentions(in: template)
    }

    var body: [UInt8] {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = .sortedKeys
        guard let data = try? encoder.encode(self) else { preconditionFailure("texts are always JSON") }
        return Array(data)
    }

    private static func news(_ batch: NoticeQueue.Batch, room: Int) -> String {
        // Only the latest notice of a problem is still true.
        var seen: Set<Problem.Key> = []
        let latest = batch.notices.reversed().filter { seen.insert($0.problem.key).inserted }.reversed()
        let headline = batch.notices.last.map { "**\(text($0.headline)).**" }
        // Room for the longest possible ending.
        let ending = "\n\u{2026} and 1000 more".utf16.count
        let roomForOne = room - (headline?.utf16.count ?? 0) - 1 - ending
        var texts = latest.map { text($0, room: roomForOne) }
        if let headline { texts.insert(headline, at: 0) }
        if batch.dropped > 0 { texts.append("\(batch.dropped) older messages were dropped.") }
        var shown = ""
        for (index, text) in texts.enumerated() {
            let longer = shown.isEmpty ? text : shown + "\n" + text
            guard longer.utf16.count + (index == texts.count - 1 ? 0 : ending) <= room else {
                let more = "\u{2026} and \(texts.count - index) more"
                return shown.isEmpty ? String(more.prefix(room)) : shown + "\n" + more
            }
            shown = longer
        }
        return shown
    }

    /// - Parameter room: if the whole text is longer, it has no details. A cut could leave half a command.
    private static func text(_ notice: Notice, room: Int) -> String {
        let problem = notice.problem
        if let seconds = notice.secondsLasted {
            guard notice.isEndKnown else { return "\u{1F7E2} Over: \(text(problem.allClear))." }
            // Whole minutes would understate a short outage by up to half.
            let span = seconds < 180 ? "\(Int(seconds)) s" : Figures.age(seconds)
            return "\u{1F7E2} Over after \(span): \(text(problem.allClear))."
        }
        let sign = problem.severity == .down ? "\u{1F534}" : "\u{1F7E1}"
        let since = (problem.since ?? notice.at).milliseconds / 1_000
        let head = "\(sign) **\(text(problem.what))**, since <t:\(since):T>."
        var lines = ["\(head) \(text(problem.why))"]
        lines += problem.consequences.map { "- \(text($0))" }
        lines.append(text(problem.remedy))
        let whole = lines.joined(separator: "\n")
        return whole.utf16.count <= room ? whole : "\(head) `member-agent doctor` has the details."
    }

    /// Names and commands are in code format, so they cannot format, link or mention.
    private static func text(_ phrase: Phrase) -> String {
        phrase.parts.map { part in
            switch part {
            case .text(let text), .shards(_, let text):
                VisibleText.escape(text).unicodeScalars.map { scalar in
                    // The text may quote another program, such as Prometheus.
                    scalar == "@" ? "@\u{200B}" : (markdown.contains(scalar) ? "\\" : "") + String(scalar)
                }.joined()
            case .command(let text) where text.hasPrefix("member-agent "): command(text)
            case .command, .node, .fleet, .cluster: quoted(part.text)
            }
        }.joined()
    }

    /// People paste a command into a shell, so it is shown exactly or not at all.
    private static func command(_ text: String) -> String {
        let isUnsafe =
            ["`", "<@", "@everyone", "@here"].contains { text.utf8.contains($0.utf8) }
            || text.unicodeScalars.contains(where: VisibleText.isControl)
        return isUnsafe ? "(`member-agent doctor` shows the command)" : "`\(text)`"
    }

    private static func quoted(_ name: String) -> String {
        let characters = name.unicodeScalars.map { scalar -> Character in
            switch scalar {
            case "`": "'"
            case _ where VisibleText.isControl(scalar): " "
            default: Character(scalar)
            }
        }
        // A zero-width space keeps Discord from reading a mention.
        return "`\(String(characters).replacing("@", with: "@\u{200B}"))`"
    }

    /// Replaces the placeholders in one pass, so that a placeholder inside a value stays as it is.
    private static func fill(_ template: String, _ values: [String: String]) -> String {
        var filled = ""
        var rest = template[...]
        while let open = rest.firstIndex(of: "{") {
            filled += rest[..<open]
            rest = rest[open...]
            if let close = rest.firstIndex(of: "}"),
                let value = values[String(rest[rest.index(after: open)..<close])]
            {
                filled += value
                rest = rest[rest.index(after: close)...]
            } else {
                filled.append(rest.removeFirst())
            }
        }
        return filled + rest
    }

    private static func mentions(in template: String) -> AllowedMentions {
        var mentions = AllowedMentions()
        if template.contains("@everyone") || template.contains("@here") { mentions.parse = ["everyone"] }
        for part in template.split(separator: "<@").dropFirst(template.hasPrefix("<@") ? 0 : 1) {
            guard let end = part.firstIndex(of: ">") else { continue }
            let isRole = part.first == "&"
            let id = part[..<end].drop { $0 == "&" || $0 == "!" }
            guard !id.isEmpty, id.count <= 20, id.utf8.allSatisfy({ (48...57).contains($0) }) else {
                continue
            }
            // Discord's schema allows each id only once.
            let list = isRole ? \AllowedMentions.roles : \.users
            if !mentions[keyPath: list].contains(String(id)) { mentions[keyPath: list].append(String(id)) }
        }
        // Discord's limit for each.
        mentions.roles = Array(mentions.roles.prefix(100))
        mentions.users = Array(mentions.users.prefix(100))
        return mentions
    }
}
