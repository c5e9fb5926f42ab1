/// Asks a member whether it can become a voter (docs/internals/voting.md, Choosing).
struct Call: Hashable, Sendable {
    /// Random. The answer echoes it, so that a recorded answer proves nothing.
    var challenge: UInt64
}

/// A member's answer to a `Call`.
struct CallAnswer: Hashable, Sendable {
    /// The challenge of the call.
    var challenge: UInt64
    var candidacy: Candidacy
}

extension Call: WireValue {
    func write(to sink: inout some WireSink) { sink.word64(challenge) }

    init(from reader: inout WireReader) throws(WireError) { challenge = try reader.word64() }
}

extension CallAnswer: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        candidacy.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        candidacy = try Candidacy(from: &reader)
    }
}
