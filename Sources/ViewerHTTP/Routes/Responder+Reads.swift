import GossipCore
import Membership
import NIOCore
import NIOHTTP1

/// The routes that return documents: shared ones with an entity tag, and small ones that are written for each request.
extension Responder {
    func tagged(_ kind: DocumentKind, _ call: Call, _ loop: any EventLoop) -> Answering {
        let more = gate.corsHeaders(call.head)
        switch documents.current(kind, ContentCoding(acceptedBy: call.head.headers), on: loop) {
        case .ready(let document): return .now(Self.reply(document, call, more))
        case .coming(let document): return .later(document.map { Self.reply($0, call, more) })
        }
    }

    private static func reply(
        _ document: Document, _ call: Call, _ more: [(name: String, value: String)]
    ) -> Reply {
        var more = more + [("Vary", "Accept-Encoding")]
        if document.coding == .gzip { more.append(("Content-Encoding", "gzip")) }
        return .tagged(
            document.body, type: "application/json; charset=utf-8", etag: document.etag, call.head,
            more: more)
    }

    func cluster(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let fleet = call.target.first("fleet"), !fleet.isEmpty,
            let digits = call.target.first("number"), !digits.isEmpty,
            digits.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) })
        else {
            return .now(.text("fleet and numeric number required", status: .badRequest))
        }
        let subject = find(digits, in: fleet).flatMap { ClusterIdentity($0.identity) }
        return looking(at: subject.map { .cluster($0) }, call, loop) {
            .now(render(find(digits, in: fleet), call))
        }
    }

    private func find(_ digits: String, in fleet: String) -> FleetPicture.Cluster? {
        // Compare bytes: for a `String`, NFC and NFD spellings are equal.
        UInt32(digits).flatMap { number in
            service.picture.fleets.first { $0.name.utf8.elementsEqual(fleet.utf8) }?
                .clusters.first { $0.number?.value == number }
        }
    }

    private func render(_ found: FleetPicture.Cluster?, _ call: Call) -> Reply {
        guard let found, let number = found.number else {
            return .text("cluster not found", status: .notFound)
        }
        var document = JSONWriter(capacity: 16 << 10)
        document.object { json in
            json.key("cluster")
            json.argusCluster(found, number: number)
            json.key("history")
            json.array { json in
                for point in found.history {
                    json.object { json in
                        json.field("t", python: point.at)
                        json.key("metrics")
                        json.metrics(point.metrics)
                    }
                }
            }
        }
        return .json(document, more: gate.corsHeaders(call.head))
    }

    func config(_ call: Call) -> Reply {
        var document = JSONWriter()
        document.object { json in
            json.field("fleet", true)
            json.field("namespace", configuration.namespace)
            json.field("version", configuration.version)
            json.field("auth_required", gate.isViewerGated)
            json.field("analytics_enabled", false)
            json.key("interval")
            let interval = configuration.heartbeatInterval
            if let whole = Int(exactly: interval) { json.number(whole) } else { json.number(interval) }
        }
        return .json(document, more: gate.corsHeaders(call.head))
    }

    func status(_ call: Call) -> Reply {
        let document = StatusDocument.render(
            service.assessment, configuration, refusals.recent(at: Clocks.nanoseconds()))
        return .json(document, more: gate.corsHeaders(call.head))
    }

    func health(_ word: String) -> Reply {
        service.vitals.isStuck ? .text("the gossip loop is stuck", status: .serviceUnavailable) : .text(word)
    }

    /// A spare on this host that waits at another node comes back when it sees the header.
    func ready() -> Reply {
        var reply = health("ready")
        if service.picture.status.isDrained { reply.headers.append(("Rollcall-Drained", "1")) }
        return reply
    }

    /// Whether a rollout may go on to the next host (docs/operating/containers.md).
    func readiness() -> Reply {
        let status = service.picture.status
        guard !status.hasJoined || status.awaitsVoters else { return health("joined") }
        let reason = status.hasJoined ? "joined, but a voter is missing" : "not joined, or not in sync"
        return .text("\(reason): see `member-agent doctor`", status: .serviceUnavailable)
    }

    func metrics() -> Reply {
        let text = NodeMetrics.render(
            service.assessment, counters, refusals, service.vitals, version: configuration.version)
        return Reply(
            status: .ok,
            headers: [("Content-Type", "text/plain; version=0.0.4; charset=utf-8")] + SecurityHeaders.live,
            body: ByteBuffer(bytes: text))
    }
}
