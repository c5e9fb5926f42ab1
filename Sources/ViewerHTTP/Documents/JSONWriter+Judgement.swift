import Membership
import Operations

/// What a node says is wrong.
extension JSONWriter {
    /// The most listed problems; further ones are only counted.
    private static let problemsMax = 100

    /// The members `bots`, `headline`, `is_pending`, `problems`, `problem_count`, `margin` and `stopped` of an object.
    mutating func judgement(_ judgement: Judgement) {
        field("bots", judgement.bots.rawValue)
        key("headline")
        phrase(judgement.headline)
        field("problem_count", judgement.problems.count)
        key("problems")
        problems(judgement.problems)
        field("is_pending", judgement.isPending)
        margin(judgement.margin)
        guard !judgement.stops.isEmpty else { return }
        key("stopped")
        array { json in
            for name in judgement.stops.keys.sorted() { json.string(name) }
        }
    }

    /// The member `margin` of an object.
    mutating func margin(_ margin: Margin) {
        key("margin")
        object { json in
            json.field("hosts_that_may_fail", margin.hostsThatMayFail)
            json.objects("voters", margin.voters) { json, voter in
                json.field("name", voter.name)
                json.field("state", voter.state.rawValue)
            }
            json.objects("regions", margin.regions) { json, region in
                json.field("name", region.name)
                json.field("may_fail", region.mayFail)
            }
            json.objects("pools", margin.pools) { json, pool in
                json.field("application", pool.application)
                json.field("spares", pool.spares)
                json.objects("spares_at", pool.places) { json, place in
                    json.field("node", place.node)
                    json.field("spares", place.spares)
                }
                if let mayLoseHost = pool.mayLoseHost { json.field("largest_host_may_fail", mayLoseHost) }
                json.key("identifies_left")
                if let left = pool.identifiesLeft { json.number(left) } else { json.null() }
            }
            json.key("alerting_nodes")
            json.array { json in
                for node in margin.alertingNodes { json.string(node) }
            }
            json.key("summary")
            json.array { json in
                for sentence in margin.summary { json.phrase(sentence) }
            }
        }
    }

    private mutating func objects<Item>(
        _ name: StaticString, _ items: [Item], fields: (inout JSONWriter, Item) -> Void
    ) {
        key(name)
        array { json in
            for item in items { json.object { fields(&$0, item) } }
        }
    }

    mutating func problems(_ problems: [Problem]) {
        array { json in
            for problem in problems.prefix(Self.problemsMax) {
                json.object { json in
                    json.field("kind", problem.kind.rawValue)
                    json.field("subject", problem.subject)
                    json.field("severity", problem.severity.rawValue)
                    json.field("action", problem.action.rawValue)
                    json.key("since")
                    if let since = problem.since { json.time(since) } else { json.null() }
                    json.key("what")
                    json.phrase(problem.what)
                    json.key("why")
                    json.phrase(problem.why)
                    json.key("remedy")
                    json.phrase(problem.remedy)
                    json.key("consequences")
                    json.array { json in
                        for consequence in problem.consequences { json.phrase(consequence) }
                    }
                }
            }
        }
    }

    /// Text as strings; names and commands as objects with their text, and with what they stand for.
    mutating func phrase(_ phrase: Phrase) {
        array { json in
            for part in phrase.parts {
                if case .text(let text) = part {
                    json.string(text)
                    continue
                }
                json.object { json in
                    json.field("text", part.text)
                    switch part {
                    case .text, .command: json.field("is", "command")
                    case .node: json.field("is", "node")
                    case .fleet: json.field("is", "fleet")
                    case .cluster(let identity, _):
                        json.field("is", "cluster")
                        json.field("identity", identity)
                    case .shards(let application, _):
                        json.field("is", "shards")
                        json.field("application", application)
                    }
                }
            }
        }
    }
}
