import GossipCore
import Membership
import NIOCore
import NIOHTTP1

/// `GET /v1/failure`: why a cluster has failed, with the last lines of its program.
extension Responder {
    /// A program's output may hold users' data. So it needs an operator's token even where all other routes are open.
    func mayReadOutput(_ head: HTTPRequestHead, _ target: RequestTarget) -> Bool {
        let accepted = secrets.current
        return [accepted.viewer, accepted.host].contains { tokens in
            switch Credentials(head, target) {
            case .bearer(let token), .query(let token): tokens.accept(token)
            case .cookie(let cookie): tokens.accept(cookie: cookie)
            case .none: false
            }
        }
    }

    func failure(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let name = call.target.first("cluster"), !name.isEmpty else {
            return .now(.failure(.badRequest, "cluster required", path: call.target.path))
        }
        let picture = service.picture
        guard let cluster = Self.cluster(called: name, in: picture) else {
            return .now(.failure(.notFound, "no such cluster", path: call.target.path))
        }
        let failure = picture.failures[cluster.identity].first
        return later(loop) { [service] in
            var output: Answer.Output?
            if let failure { output = await service.ask(Answer.Output.self) { .output($0.id, failure) } }
            var document = JSONWriter()
            document.object { json in
                json.field("generated_at", picture.generatedAt)
                json.key("cluster")
                json.object { $0.program(of: cluster, in: picture) }
                guard let node = failure.map({ picture.name(of: $0.node) }) else { return }
                let advice = "Read the bot's log on that host."
                switch output ?? .noAnswer {
                case .lines(let text): json.field("output", text)
                case .notKept:
                    json.field("output_missing", "Node \(node) no longer has the last lines. \(advice)")
                case .noAnswer:
                    json.field(
                        "output_missing", "Node \(node) got the last lines, but does not answer. \(advice)")
                }
            }
            return .json(document)
        }
    }

    /// By its identity, or by its name: `asia #3`, `asia#3` or `asia 3`.
    static func cluster(called name: String, in picture: FleetPicture) -> FleetPicture.Cluster? {
        let clusters = picture.fleets.flatMap(\.clusters)
        return clusters.first { $0.identity == name }
            ?? clusters.first { cluster in
                guard let number = cluster.number?.value else { return false }
                return [" #", "#", " "].contains { "\(cluster.fleet)\($0)\(number)" == name }
            }
    }
}
