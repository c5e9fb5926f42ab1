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

    /// - Parameters:
    ///   - template: text with the placeholders `{news}`, `{node}` and `{link}`; without `{news}` the notices follow.
    ///   - node: the name of this node.
    ///   - link: the address of its view; nil if it serves none.
    init(_ batch: NoticeQueue.Batch, template: String?, node: String, link: String?) {
        var template = template ?? (link == nil ? "{news}" : "{news}\n{link}")
        if !template.contains("{news}") { template += "\n{news}" }
        let values = [
            "node": Self.quoted(node), "link": link.map { "<\($0)>" } ?? "",
            "count": String(batch.notices.count),
        ]
        let fixed = Self.fill(template, values.merging(["news": ""]) { $1 })
        let places = template.split(separator: "{news}", omittingEmptySubsequences: false).count - 1
        let room = max(0, Self.lengthMax - fixed.utf16.count) / max(1, places)
        let news = Self.news(batch, room: room)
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
        var texts = latest.map(text)
        if let last = batch.notices.last { texts.insert("**\(text(last.headline)).**", at: 0) }
        if batch.dropped > 0 { texts.append("\(batch.dropped) older messages were dropped.") }
        // Room for the longest possible ending.
        let ending = "\n\u{2026} and 1000 more".utf16.count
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

    private static func text(_ notice: Notice) -> String {
        let problem = notice.problem
        if let seconds = notice.secondsLasted {
            guard notice.isEndKnown else { return "\u{1F7E2} Over: \(text(problem.what))." }
            // Whole minutes would understate a short outage by up to half.
            let span = seconds < 180 ? "\(Int(seconds)) s" : Figures.age(seconds)
            return "\u{1F7E2} Over after \(span): \(text(problem.what))."
        }
        let sign = problem.severity == .down ? "\u{1F534}" : "\u{1F7E1}"
        let since = (problem.since ?? notice.at).milliseconds / 1_000
        var lines = ["\(sign) **\(text(problem.what))**, since <t:\(since):T>. \(text(problem.why))"]
        lines += problem.consequences.map { "- \(text($0))" }
        lines.append(text(problem.remedy))
        return lines.joined(separator: "\n")
    }

    /// Names and commands are in code format, so they cannot format, link or mention.
    private static func text(_ phrase: Phrase) -> String {
        phrase.parts.map { part in
            switch part {
            case .text(let text), .shards(_, let text):
                VisibleText.escape(text).replacing("@", with: "@\u{200B}")
            case .command, .node, .fleet, .cluster: quoted(part.text)
            }
        }.joined()
    }

    private static func quoted(_ name: String) -> String {
        let characters = name.unicodeScalars.prefix(64).map { scalar -> Character in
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
            if isRole { mentions.roles.append(String(id)) } else { mentions.users.append(String(id)) }
        }
        // Discord's limit for each.
        mentions.roles = Array(mentions.roles.prefix(100))
        mentions.users = Array(mentions.users.prefix(100))
        return mentions
    }
}
