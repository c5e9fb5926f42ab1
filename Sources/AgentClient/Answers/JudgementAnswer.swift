import Membership
package import Operations

/// What a node says is wrong: a part of `GET /v1/overview`.
package struct JudgementAnswer: Decodable {
    package var generatedAt: String
    package var bots: Judgement.Bots
    package var headline: PhraseAnswer
    package var problems: [ProblemAnswer]
    /// These three are nil for a node below feature level 3.
    var isPending: Bool? = nil
    var margin: MarginAnswer? = nil
    var actions: [Action]? = nil

    struct Action: Decodable {
        var kind: String
        var state: String
        var node: String
        var failure: PhraseAnswer?
        var deploy: Deploy?
    }

    struct Deploy: Decodable { var version: String? }

    package var marginLines: [String] { margin?.summary.map { $0.text + "." } ?? [] }
}

struct MarginAnswer: Decodable {
    var summary: [PhraseAnswer]
}

package struct ProblemAnswer: Codable, Equatable {

    /// `down`, `warning` or `notice`.
    package var severity: String
    /// nil if the node does not know.
    package var since: String? = nil
    package var what: PhraseAnswer
    package var why: PhraseAnswer
    package var remedy: PhraseAnswer
    package var consequences: [PhraseAnswer] = []
    package var kind: String? = nil
    var action: String? = nil

    private enum CodingKeys: CodingKey { case severity, since, what, why, remedy, consequences, kind, action }

    /// An unknown start is null, as in the node's own answer.
    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(severity, forKey: .severity)
        try fields.encode(since, forKey: .since)
        try fields.encode(what, forKey: .what)
        try fields.encode(why, forKey: .why)
        try fields.encode(remedy, forKey: .remedy)
        try fields.encode(consequences, forKey: .consequences)
        try fields.encodeIfPresent(action, forKey: .action)
    }
}

/// A text whose names and commands are marked.
package struct PhraseAnswer: Codable, Equatable {
    /// The text without the marks.
    package var text: String

    init(_ text: String) { self.text = text }

    package init(from decoder: any Decoder) throws {
        text = try [Part](from: decoder).map(\.text).joined()
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(text)
    }

    private struct Part: Decodable {
        var text: String

        private enum CodingKeys: CodingKey { case text }

        init(from decoder: any Decoder) throws {
            if let text = try? decoder.singleValueContainer().decode(String.self) {
                self.text = text
            } else {
                text = try decoder.container(keyedBy: CodingKeys.self).decode(String.self, forKey: .text)
            }
        }
    }
}
