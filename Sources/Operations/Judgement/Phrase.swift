package import Membership

/// A text for people, in which names and commands are marked. Each output shows them in its own way: the page
/// as links, a webhook as code. So a name from outside cannot pass for anything else.
package struct Phrase: Hashable, Sendable {
    package enum Part: Hashable, Sendable {
        case text(String)
        /// To type in a terminal.
        case command(String)
        case node(String)
        case fleet(String)
        case cluster(identity: String, name: String)
        /// The shards of an application.
        case shards(application: String, text: String)
    }

    package private(set) var parts: [Part] = []

    /// The text without marks.
    package var plain: String { parts.map(\.text).joined() }

    func names(shardsOf application: String) -> Bool {
        parts.contains { if case .shards(application, _) = $0 { true } else { false } }
    }

    fileprivate mutating func append(_ part: Part) {
        if case .text(let text) = part {
            guard !text.isEmpty else { return }
            if case .text(let former)? = parts.last {
                parts[parts.count - 1] = .text(former + text)
                return
            }
        }
        parts.append(part)
    }

    static func + (one: Phrase, other: Phrase) -> Phrase {
        var sum = one
        for part in other.parts { sum.append(part) }
        return sum
    }
}

extension Phrase.Part {
    package var text: String {
        switch self {
        case .text(let text), .command(let text), .node(let text), .fleet(let text), .cluster(_, let text),
            .shards(_, let text):
            text
        }
    }
}

extension Phrase: ExpressibleByStringInterpolation {
    package init(stringLiteral text: String) { append(.text(text)) }

    package init(stringInterpolation interpolation: StringInterpolation) { self = interpolation.phrase }

    package struct StringInterpolation: StringInterpolationProtocol {
        fileprivate var phrase = Phrase()

        package init(literalCapacity: Int, interpolationCount: Int) {}

        package mutating func appendLiteral(_ text: String) { phrase.append(.text(text)) }
        package mutating func appendInterpolation(_ text: String) { phrase.append(.text(text)) }
        package mutating func appendInterpolation(_ number: Int) { phrase.append(.text(String(number))) }
        package mutating func appendInterpolation(_ other: Phrase) {
            for part in other.parts { phrase.append(part) }
        }
        package mutating func appendInterpolation(command: String) { phrase.append(.command(command)) }
        package mutating func appendInterpolation(node: String) { phrase.append(.node(node)) }
        package mutating func appendInterpolation(fleet: String) { phrase.append(.fleet(fleet)) }
        package mutating func appendInterpolation(cluster: FleetPicture.Cluster, as name: String? = nil) {
            phrase.append(.cluster(identity: cluster.identity, name: name ?? cluster.name))
        }
        package mutating func appendInterpolation(shards text: String, of pool: ShardPool) {
            phrase.append(.shards(application: pool.name, text: text))
        }
    }
}

extension Phrase {
    /// `1 cluster`, `3 clusters`.
    static func count(_ number: Int, _ one: String, _ many: String) -> Phrase {
        "\(number) \(number == 1 ? one : many)"
    }

    /// `a, b and c`, or `a, b, c and 4 more`.
    static func list(_ phrases: [Phrase], _ word: String = "and", shown: Int = 4) -> Phrase {
        guard let last = phrases.last, phrases.count > 1 else { return phrases.first ?? "" }
        let isLong = phrases.count > shown
        let head = isLong ? phrases.prefix(shown - 1) : phrases.dropLast()
        let text = head.dropFirst().reduce(head[0]) { "\($0), \($1)" }
        return "\(text) \(word) \(isLong ? "\(phrases.count - head.count) more" : last)"
    }
}
