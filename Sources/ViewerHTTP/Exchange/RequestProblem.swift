import GossipCore
import Membership
import NIOHTTP1
import Sharding

/// A mistake in the request of a bot, for a 422 in the form of FastAPI with pydantic 1.
struct RequestProblem {
    /// `header`, `query` or `body`.
    var place: String
    var field: String?
    /// The position at which the body is no longer valid JSON.
    var offset: Int?
    var sentence: String
    var type: String

    init(_ place: String, _ field: String, _ sentence: String, type: String) {
        self.place = place
        self.field = field
        self.sentence = sentence
        self.type = type
    }

    init(_ problem: BeatProblem) {
        place = "body"
        field = problem.field
        if case .notJSON(let offset) = problem { self.offset = offset }
        sentence = problem.sentence
        type = problem.type
    }

    static let missingSecret = RequestProblem(
        "header", "authorization", "field required", type: "value_error.missing")
    static let missingSession = RequestProblem(
        "query", "session_id", "field required", type: "value_error.missing")
    static let badHandover = RequestProblem(
        "body", "__root__", "must be JSON of at most \(SessionID.handoverBytesMax) bytes", type: "value_error"
    )
    static let manySessions = RequestProblem(
        "query", "session_id", "at most \(IdentifyTurn.othersMax + 1) at once", type: "value_error")
    static let badSeconds = RequestProblem(
        "query", "seconds",
        "must be a whole number from 1 to \(Int(IdentifyTurn.spanMaxPerShard.seconds)) for each shard",
        type: "value_error")
    static let longInstance = RequestProblem(
        "header", "rollcall-instance", "must be at most \(ViewerLimits.instanceBytesMax) bytes",
        type: "value_error.any_str.max_length")
}

extension Reply {
    /// A 422 with these problems.
    static func unprocessable(_ problems: [RequestProblem]) -> Reply {
        var document = JSONWriter()
        document.object { json in
            json.key("detail")
            json.array { json in
                for problem in problems {
                    json.object { json in
                        json.key("loc")
                        json.array { json in
                            json.string(problem.place)
                            if let field = problem.field { json.string(field) }
                            if let offset = problem.offset { json.number(offset) }
                        }
                        json.field("msg", problem.sentence)
                        json.field("type", problem.type)
                    }
                }
            }
        }
        return .json(document, status: .unprocessableEntity)
    }
}
