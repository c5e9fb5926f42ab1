import GossipCore
package import Sharding

/// The body of `POST /beat`: `{"session_id", "guild_count"?, "latency"?, "loop_delay"?, "extra"?}`, in any order, and for a
/// live resize `"max_shards"?, "ready_for"?, "switched_at"?`. Other keys are ignored, and of a repeated key the last counts. A
/// value that is omitted or null is unknown from then on.
///
/// `"gateway_state"?, "close_code"?, "hung_seconds"?` give the `GatewayState`, and `"rest_limit"?, "rest_demand"?` the
/// `RestDemand`. `"has_gate"?, "loading_guilds"?, "standby_for"?` are for standbys.
///
/// As lax as the original, whose framework is pydantic 1: "7" is 7 and "0.12" is 0.12.
///
/// A refused beat costs the bot its shard. So a bad field is dropped, unless the original refuses it too, or it says which
/// bot handles events in a live resize.
package struct BeatBody: Hashable, Sendable {
    /// nil where it is no ULID, so that no session has this name.
    package var session: SessionID?
    package var report: SessionReport
    /// The keys of the fields that were dropped.
    package var dropped: [String] = []

    package init(session: SessionID?, report: SessionReport) {
        self.session = session
        self.report = report
    }

    /// - Parameter body: JSON as it came; a form is handed in as an object of texts.
    package static func parse(_ body: RawSpan) throws(BeatProblems) -> BeatBody {
        try body.withUnsafeBytes { bytes throws(BeatProblems) in
            var scanner = JSONScanner(bytes)
            var session: JSONScalar?
            var guilds = JSONScalar.null
            var (latency, loopDelay) = (JSONScalar.null, JSONScalar.null)
            var extra = 0..<0
            var rest = (limit: JSONScalar.null, demand: JSONScalar.null)
            var readiness = (gate: JSONScalar.null, loading: JSONScalar.null, standby: JSONScalar.null)
            var gateway = (state: JSONScalar.null, code: JSONScalar.null, seconds: JSONScalar.null)
            var (shards, readyFor, since) = (JSONScalar.null, JSONScalar.null, JSONScalar.null)
            do throws(BodyError) {
                try scanner.readBody { scanner, key throws(JSONError) in
                    _ = scanner.peek()
                    let start = scanner.offset
                    let value = try scanner.scalar()
                    if scanner.text(key, is: "session_id") { session = value }
                    if scanner.text(key, is: "guild_count") { guilds = value }
                    if scanner.text(key, is: "latency") { latency = value }
                    if scanner.text(key, is: "loop_delay") { loopDelay = value }
                    if scanner.text(key, is: "extra") {
                        extra = value == .null ? 0..<0 : start..<scanner.offset
                    }
                    if scanner.text(key, is: "max_shards") { shards = value }
                    if scanner.text(key, is: "ready_for") { readyFor = value }
                    if scanner.text(key, is: "switched_at") { since = value }
                    if scanner.text(key, is: "gateway_state") { gateway.state = value }
                    if scanner.text(key, is: "close_code") { gateway.code = value }
                    if scanner.text(key, is: "hung_seconds") { gateway.seconds = value }
                    if scanner.text(key, is: "rest_limit") { rest.limit = value }
                    if scanner.text(key, is: "rest_demand") { rest.demand = value }
                    if scanner.text(key, is: "has_gate") { readiness.gate = value }
                    if scanner.text(key, is: "loading_guilds") { readiness.loading = value }
                    if scanner.text(key, is: "standby_for") { readiness.standby = value }
                }
            } catch .notAnObject {
                throw BeatProblems([.notAnObject])
            } catch {
                throw BeatProblems([bytes.isEmpty ? .empty : .notJSON(offset: scanner.offset)])
            }
            // Most bots send none of these.
            let hasNone = shards == .null && readyFor == .null && since == .null
            var body = try Self.body(
                scanner, session, guilds, latency, loopDelay, extra,
                hasNone ? [] : [(.shards, shards), (.readyFor, readyFor), (.since, since)])
            body.report.gateway = scanner.gateway(gateway.state, gateway.code, gateway.seconds, &body.dropped)
            func number(_ value: JSONScalar, _ key: String) -> UInt64? {
                let number = try? scanner.guilds(value)
                if number == nil, value != .null { body.dropped.append(key) }
                return number
            }
            let (gate, loading) = (
                number(readiness.gate, "has_gate"), number(readiness.loading, "loading_guilds")
            )
            let (standby, demand) = (
                number(readiness.standby, "standby_for"), number(rest.demand, "rest_demand")
            )
            (body.report.hasGate, body.report.loadingGuilds) = (gate == 1, UInt32(clamping: loading ?? 0))
            body.report.standby = standby.map {
                StandbyReport(shards: min(Int(clamping: $0), PoolSize.shardsMax))
            }
            if rest.limit != .null {
                body.report.rest = (try? scanner.guilds(rest.limit)).flatMap {
                    RestDemand(limit: $0, demand: demand ?? 0)
                }
                if body.report.rest == nil { body.dropped.append("rest_limit") }
            }
            return body
        }
    }

    private static func body(
        _ scanner: JSONScanner, _ session: JSONScalar?, _ guilds: JSONScalar, _ latency: JSONScalar,
        _ loopDelay: JSONScalar, _ extra: Range<Int>,
        _ switching: [(field: Switching.Field, value: JSONScalar)]
    ) throws(BeatProblems) -> BeatBody {
        var body = BeatBody(session: nil, report: SessionReport())
        var problems: [BeatProblem] = []
        do throws(BeatProblem) { body.session = try scanner.session(session) } catch {
            problems.append(error)
        }
        do throws(BeatProblem) { body.report.guilds = try scanner.guilds(guilds) } catch {
            if error == .negative { body.dropped.append("guild_count") } else { problems.append(error) }
        }
        do throws(BeatProblem) { body.report.latency = try scanner.microseconds(latency, "latency") } catch {
            problems.append(error)
        }
        do throws(BeatProblem) {
            body.report.loopDelay = try scanner.microseconds(loopDelay, "loop_delay")
        } catch { body.dropped.append("loop_delay") }
        if let text = scanner.compacted(extra, bytesMax: SessionReport.largeExtraBytesMax) {
            body.report.extra = text
        } else {
            body.report.dropExtra()
            body.dropped.append("extra")
        }
        for (field, value) in switching where value != .null {
            do throws(BeatProblem) {
                guard let number = try scanner.guilds(value) else { continue }
                if field == .shards { body.report.switching = Switching(shards: 0) }
                body.report.switching?[keyPath: field.path] = number
            } catch {
                problems.append(.notWhole(field))
            }
        }
        guard problems.isEmpty else { throw BeatProblems(problems) }
        return body
    }
}

/// The fields of a beat, each as pydantic 1 reads it.
extension JSONScanner {
    private static let sessionBytesMax = 26

    /// - Returns: nil for what is no ULID: another text, or a number, which pydantic takes as its text.
    fileprivate func session(_ value: JSONScalar?) throws(BeatProblem) -> SessionID? {
        switch value {
        case nil: throw .missing
        case .null: throw .null
        case .container: throw .notText
        case .number, .notFinite, .bool: return nil
        case .text(let text):
            // An escape is at most six bytes for one: 4 MiB are not decoded.
            guard text.range.count <= Self.sessionBytesMax * 6 else { return nil }
            return string(text).flatMap { SessionID($0) }
        }
    }

    /// Python's `int()`: a fraction loses what is behind the point, a text must be a whole number.
    fileprivate func guilds(_ value: JSONScalar) throws(BeatProblem) -> UInt64? {
        switch value {
        case .null: return nil
        case .bool(let flag): return flag ? 1 : 0
        case .number(let range, isInteger: true): return try wholeNumber(range)
        case .number(_, isInteger: false):
            guard let number = double(value) else { throw .notInteger }
            guard number > -1 else { throw .negative }
            guard let whole = UInt64(exactly: number.rounded(.towardZero)) else { throw .notInteger }
            return min(whole, PayloadReader.numberMax)
        case .text(let text):
            guard !text.hasEscapes else { throw .notInteger }
            return try wholeNumber(trimmed(text.range))
        case .notFinite, .container: throw .notInteger
        }
    }

    /// A number that is no close code counts as unknown: libraries report -1, and that must not cost the lease.
    fileprivate func gateway(
        _ state: JSONScalar, _ code: JSONScalar, _ seconds: JSONScalar, _ dropped: inout [String]
    ) -> GatewayState? {
        func number(_ value: JSONScalar, _ field: String) -> UInt64? {
            do throws(BeatProblem) { return try guilds(value) } catch {
                if error != .negative { dropped.append(field) }
                return nil
            }
        }
        let (code, seconds) = (number(code, "close_code"), number(seconds, "hung_seconds"))
        switch state {
        case .null: return nil
        case .text(let name) where text(name, is: "starting"): return .starting
        case .text(let name) where text(name, is: "connected"): return .connected
        case .text(let name) where text(name, is: "disconnected"):
            return .disconnected(code.flatMap(CloseCode.init))
        case .text(let name) where text(name, is: "hung"):
            return .hung(seconds: UInt16(clamping: seconds ?? 0))
        default:
            dropped.append("gateway_state")
            return nil
        }
    }

    /// Seconds, as microseconds.
    /// - Returns: nil also for what no clock measured: discord.py says NaN or infinity before its first heartbeat.
    fileprivate func microseconds(_ value: JSONScalar, _ field: String) throws(BeatProblem) -> UInt64? {
        switch value {
        case .null, .notFinite: return nil
        case .container: throw .notNumber(field)
        case .number, .bool: return double(value).flatMap(Self.microseconds)
        case .text(let text):
            if let seconds = double(value) { return Self.microseconds(seconds) }
            // Python's `float()` also reads `nan`, `-inf` and what is over the doubles.
            guard text.range.count <= Self.numberBytesMax,
                let number = Double(String(decoding: bytes[trimmed(text.range)], as: UTF8.self)),
                !number.isFinite
            else { throw .notNumber(field) }
            return nil
        }
    }

    private static func microseconds(_ seconds: Double) -> UInt64? {
        UInt64(exactly: (seconds * 1_000_000).rounded()).map { min($0, PayloadReader.numberMax) }
    }

    private func trimmed(_ range: Range<Int>) -> Range<Int> {
        func isSpace(_ byte: UInt8) -> Bool { byte == Ascii.space || (0x09...0x0D).contains(byte) }
        var range = range
        while let first = range.first, isSpace(bytes[first]) { range.removeFirst() }
        while let last = range.last, isSpace(bytes[last]) { range.removeLast() }
        return range
    }

    private func wholeNumber(_ range: Range<Int>) throws(BeatProblem) -> UInt64 {
        var digits = range
        let isNegative = range.first.map { bytes[$0] == Ascii.minus } == true
        if isNegative || range.first.map({ bytes[$0] == Ascii.plus }) == true { digits.removeFirst() }
        guard !digits.isEmpty else { throw .notInteger }
        var number: UInt64 = 0
        var isOver = false
        for index in digits {
            guard Ascii.isDigit(bytes[index]) else { throw .notInteger }
            let (ten, overTen) = number.multipliedReportingOverflow(by: 10)
            let (next, overNext) = ten.addingReportingOverflow(UInt64(bytes[index] - UInt8(ascii: "0")))
            isOver = isOver || overTen || overNext
            number = next
        }
        if isNegative, number > 0 || isOver { throw .negative }
        guard !isOver else { throw .notInteger }
        return min(number, PayloadReader.numberMax)
    }
}
