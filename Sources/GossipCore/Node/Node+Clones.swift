/// How two boots of one node find each other after somebody copied its state directory (docs/internals/protocol.md, Copies).
extension Node {
    /// Reads a datagram that another boot of this node sent. That may be a clone, a recording of a former boot, or a
    /// forgery of another member. The two only tell each other when they started, and sign it.
    mutating func readOtherBoot(
        _ reader: inout RecordReader, at source: Address, into outbox: inout Outbox
    ) {
        var answers: [Record] = []
        var (hasAsked, hasAnswered) = (false, false)
        while let record = reader.next() {
            switch record {
            case .ping: hasAsked = true
            case .call(let call):
                hasAsked = true
                var answer = BootAnswer(
                    challenge: call.challenge, startedAt: startedAtWall ?? wall, bootTag: own.bootTag)
                if let key = configuration.voting?.key {
                    answer.signature = key.sign(answer.statement)
                    answer.uptime = .init(
                        milliseconds: uptime, signature: key.sign(answer.statement(uptime: uptime)))
                }
                answers = [.boot(answer)]
            case .boot(let answer) where isOfClone(answer):
                hasAnswered = true
                meetClone(answer, at: source, into: &outbox)
            default: break
            }
        }
        if hasAsked, !hasAnswered { answers.append(.call(bootQuestion)) }
        guard !answers.isEmpty else { return }
        var datagram = datagram(to: source, in: &outbox)
        for answer in answers { datagram.append(answer, in: &outbox) }
        link.finish(datagram, in: &outbox)
    }

    /// Whether another boot of this node, and nobody else, gave this answer to this boot.
    private func isOfClone(_ answer: BootAnswer) -> Bool {
        guard answer.challenge == bootQuestion.challenge, answer.bootTag != own.bootTag else { return false }
        // Without a key, as in some tests, nobody can sign.
        guard let key = configuration.voting?.key.publicKey else { return true }
        return key.verifies(answer.signature, of: answer.statement)
            && answer.uptime.map { key.verifies($0.signature, of: answer.statement(uptime: $0.milliseconds)) }
                ?? true
    }

    /// In milliseconds.
    private var uptime: UInt64 { UInt64(clamping: (now - startedAt).nanoseconds / 1_000_000) }

    /// Another boot is alive. The later one has to end.
    private mutating func meetClone(
        _ answer: BootAnswer, at source: Address, into outbox: inout Outbox
    ) {
        let isLater = answer.isBefore(startedAtWall ?? wall, own.bootTag, uptime: uptime)
        guard isLater || clones.mayReport(isMet: true, at: now) else { return }
        outbox.events.append(.cloned(at: source, isLater: isLater))
    }

    /// Asks another boot of this node when it started. The challenge is that of this boot, so an answer proves that the
    /// other one was alive since this one started.
    var bootQuestion: Call { Call(challenge: configuration.boot.high) }
}
