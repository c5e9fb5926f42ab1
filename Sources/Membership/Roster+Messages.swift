import GossipCore
import Sharding

// Gives each message of another node to its part.
extension Roster {
    /// Gives a message of another node to the part that it is for, as the first byte tells.
    mutating func dispatch(_ message: [UInt8], from sender: NodeID, at moment: Moment) {
        let now = moment.now
        switch MessageKind(of: message) {
        case .numbers:
            let messages = NumberMessage.unpacked(message).filter { message in
                guard case .told(let number) = message else { return true }
                return node.isAttested(number.key.entryKey, number.payload)
                    && !clusters.numbers.retired.contains(number.key)
            }
            if !messages.isEmpty {
                withNumbers { $0.receive(messages, from: sender, at: now, $1, into: &$2) }
            }
        case .shards:
            withShards(.message(from: sender, message), at: now)
        case .reports:
            switch ReportMessage(decoding: message) {
            // A home reports only its own clusters.
            case .reports(let rows):
                reports.take(rows.filter { $0.version.claim.writer == sender }, into: &effects)
            case .scraped(let rows):
                guard let member = node.member(sender),
                    noticeBoard.notices.notice(of: member.record)?.prometheus != nil
                else { return }
                reports.take(scraped: rows, clusters, at: now)
            case .history(let subject): reports.sendHistory(of: subject, to: sender, into: &effects)
            case .part(let part):
                guard let points = subscription.take(part, from: sender) else { return }
                reports.learn(points, step: part.step, of: part.subject, into: &effects)
            case nil: break
            }
        case .groupKeys:
            guard let message = KeyMessage(decoding: message),
                let address = node.member(sender)?.record.gossip
            else { return }
            dispatch(message, from: sender, at: address, now: now)
        case .history:
            effects.append(.tell(.history(from: sender, message)))
        case .onsets:
            let isVoter = node.voting.voters.contains(sender)
            witnesses.take(message, from: sender, isVoter: isVoter, at: now, into: &effects)
        case .extras where FailureOutputs.owns(message):
            outputs.receive(message, from: sender, at: now, into: &effects)
        case .extras:
            guard let message = ExtraMessage(decoding: message) else { return }
            poolBoard.take(message, from: sender, at: now, into: &effects)
        case .following:
            if let message = FollowMessage(decoding: message) { dispatch(message, from: sender, at: moment) }
        case nil: break
        }
    }

    private mutating func dispatch(_ message: FollowMessage, from sender: NodeID, at moment: Moment) {
        let now = moment.now
        switch message {
        case .follow(.reports, let run, let after):
            guard hearsHomes else {
                return effects.append(.send(to: sender, FollowMessage.full(.reports).encoded))
            }
            reports.answer(sender, run: run, after: after, at: now, into: &effects)
        case .changes(.reports, let changes):
            let rows = subscription.take(changes, from: sender, otherVoters, at: moment, into: &effects)
            reports.take(rows, into: &effects)
        case .full(.reports): subscription.refused(by: sender, otherVoters, at: now, into: &effects)
        case .follow(.pool(let application), let run, let after):
            poolBoard.answer(
                sender, application, run: run, after: after, isPacked: noticeBoard.notices.readsPacks(sender),
                shards, at: moment, into: &effects)
        case .changes(.pool(let application), _), .full(.pool(let application)):
            poolBoard.take(
                message, of: application, from: sender, shards, otherVoters, at: moment, into: &effects)
        }
    }
}
