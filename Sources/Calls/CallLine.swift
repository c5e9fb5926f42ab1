import GossipCore
import Membership
import Sharding

/// A line from a process to its node (docs/bots/calls.md, The lines).
enum CallLine: Hashable, Sendable {
    case serve(ProcessCard)
    /// The connection is that of an `exec` with this name.
    case serveLogs(String)
    case call(id: UInt64, Result<Call, Fault>)
    case result(id: UInt64, CallResult)
    case totals(id: UInt64)
    case restart(id: UInt64, session: String)
    /// A type of a later release.
    case unknown

    /// - Returns: nil unless the line is a JSON object with the fields that its type needs. A call needs only its id to be refused.
    init?(_ bytes: [UInt8], of application: ApplicationID) {
        guard let fields = JSONObject(bytes), let type = fields.text("type") else { return nil }
        switch (type, fields.whole("id")) {
        case ("serve", _):
            guard let card = ProcessCard(fields) else { return nil }
            self = .serve(card)
        case ("serve_logs", _):
            let name = (fields.text("process") ?? "").utf8.prefix(CallLimits.nameBytesMax)
            self = .serveLogs(String(decoding: name, as: UTF8.self))
        case ("call", let id?): self = .call(id: id, Call.read(fields, of: application))
        case ("result", let id?): self = .result(id: id, Self.result(fields))
        case ("totals", let id?): self = .totals(id: id)
        case ("restart", let id?): self = .restart(id: id, session: fields.text("session") ?? "")
        case ("call", nil), ("restart", nil), ("result", nil), ("totals", nil): return nil
        default: self = .unknown
        }
    }

    private static func result(_ fields: JSONObject) -> CallResult {
        if let code = fields.text("error") {
            let own = Fault.Code(rawValue: code).flatMap {
                [.noHandler, .tooLarge, .busy].contains($0) ? $0 : nil
            }
            return .failure(
                Fault(own ?? .failed, fields.text("message") ?? "", name: fields.text("name") ?? ""))
        }
        guard let value = fields.json("value", bytesMax: CallLimits.valueBytesMax) else {
            return .failure(Fault(.tooLarge, "The value has over 1 MiB of JSON."))
        }
        return .success(value)
    }
}

extension ProcessCard {
    fileprivate init?(_ fields: JSONObject) {
        guard let lists = fields.lists("shards"), lists.count <= CallLimits.shardsEachMax else { return nil }
        name = fields.text("process") ?? ""
        shards = lists.compactMap { $0.count == 2 ? Shard(number: $0[0], count: $0[1]) : nil }
        guard shards.count == lists.count, name.utf8.count <= CallLimits.nameBytesMax else { return nil }
        shards.sort { $0.number < $1.number }
    }
}

extension Call {
    /// Reads the body of a request. People type these, and a mistyped target would call all processes.
    static func read(body: [UInt8], of application: ApplicationID) -> Result<Call, Fault> {
        guard let fields = JSONObject(body) else {
            return .failure(Fault(.invalid, "The body must be a JSON object."))
        }
        guard fields.keys.isSubset(of: ["name", "args", "shard", "guild", "timeout"]) else {
            return .failure(
                Fault(.invalid, "A call has only the fields name, args, shard, guild and timeout."))
        }
        guard fields.keys.intersection(["shard", "guild"]).allSatisfy(fields.has) else {
            return .failure(
                Fault(.invalid, "The shard or guild is null. Leave it out to call all processes."))
        }
        return read(fields, of: application)
    }

    static func read(_ fields: JSONObject, of application: ApplicationID) -> Result<Call, Fault> {
        func invalid(_ message: String) -> Result<Call, Fault> { .failure(Fault(.invalid, message)) }
        guard let name = fields.text("name"), (1...CallLimits.nameBytesMax).contains(name.utf8.count) else {
            return invalid("The name of the handler must be a text of 1 to \(CallLimits.nameBytesMax) bytes.")
        }
        var target = Target.all
        if fields.has("shard") {
            guard !fields.has("guild") else { return invalid("Name a shard or a guild, not both.") }
            guard let shard = fields.whole("shard") else {
                return invalid("The shard must be a number from 0 on.")
            }
            target = .shard(Int(clamping: shard))
        } else if fields.has("guild") {
            guard let guild = fields.whole("guild") else {
                return invalid("The guild must be an id of digits.")
            }
            target = .guild(guild)
        }
        let seconds = fields.has("timeout") ? fields.number("timeout") ?? 0 : CallLimits.timeoutUsual.seconds
        guard seconds > 0, seconds <= CallLimits.timeoutMax.seconds else {
            return invalid(
                "The timeout must be above 0, and at most \(Int(CallLimits.timeoutMax.seconds)) seconds.")
        }
        guard let arguments = fields.json("args", bytesMax: CallLimits.valueBytesMax) else {
            return .failure(Fault(.tooLarge, "The arguments have over 1 MiB of JSON."))
        }
        // `rollcall:shard` carries the bot's own `broadcastEval`.
        let isAdapters = name.utf8.starts(with: "rollcall:".utf8) && name != "rollcall:shard"
        return .success(
            Call(
                application: application, target: target, name: name, arguments: arguments,
                timeout: .seconds(seconds),
                lane: isAdapters ? .adapter : fields.has("within") ? .nested : .plain))
    }

    /// The line that tells a process to run it.
    func line(id: UInt64) -> [UInt8] {
        JSONWriter.line(target == .logs ? "logs" : "call") { json in
            json.field("id", id)
            json.field("name", name)
            json.field("args", json: arguments)
        }
    }
}

/// Cuts the bytes from a process into lines.
struct LineCutter: Sendable {
    private var rest: [UInt8] = []

    var keptBytes: Int { rest.count }

    /// - Returns: nil if a line is too long.
    mutating func take(_ bytes: [UInt8]) -> [[UInt8]]? {
        var lines: [[UInt8]] = []
        let parts = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        for (place, part) in parts.enumerated() {
            guard rest.count + part.count <= CallLimits.lineBytesMax else { return nil }
            rest += part
            if place < parts.count - 1, !rest.isEmpty { lines.append(exchange(&rest, with: [])) }
        }
        return lines
    }
}
