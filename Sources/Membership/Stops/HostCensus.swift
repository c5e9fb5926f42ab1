import GossipCore
import Sharding

/// Whether a run of `exec --processes` has programs. It says so every 5 s while it has some, and while the bot is stopped.
package struct HostPresence: Hashable, Sendable {
    package var name: String
    /// For how long a program may still run there if nothing more is heard; zero if none does.
    package var lingerSeconds: Int
    /// The last one that it has obeyed and stored.
    package var stops: StopCount

    package static let lingerSecondsMax = 3_600

    package init(name: String, lingerSeconds: Int, stops: StopCount) {
        (self.name, self.lingerSeconds, self.stops) = (name, min(lingerSeconds, Self.lingerSecondsMax), stops)
    }
}

/// `name | linger, stops varint`
extension HostPresence {
    private static let nameBytesMax = 256

    func write(to writer: inout PayloadWriter) {
        writer.text(name, max: Self.nameBytesMax)
        for number in [UInt64(lingerSeconds), stops.number] { writer.varint(number) }
    }

    init?(from reader: inout PayloadReader) {
        guard let name = reader.text(max: Self.nameBytesMax),
            let linger = reader.varint(max: UInt64(UInt32.max))
        else { return nil }
        self.init(name: name, lingerSeconds: Int(linger), stops: StopCount(from: &reader))
    }
}

/// The runs of `exec` that have used this node for one bot, for as long as they may have a program.
struct HostCensus: Sendable {
    private static let hostsMax = 4_096

    private var hosts: [UInt64: (presence: HostPresence, serial: UInt64, at: Instant)] = [:]

    mutating func onMessage(_ message: HostMessage, at now: Instant) {
        guard let presence = message.presence, message.serial >= hosts[message.run]?.serial ?? 0 else {
            return
        }
        if hosts[message.run] == nil { expire(at: now) }
        guard hosts[message.run] != nil || hosts.count < Self.hostsMax else { return }
        hosts[message.run] = (presence, message.serial, now)
    }

    private mutating func expire(at now: Instant) {
        hosts = hosts.filter { now - $1.at < max(.seconds($1.presence.lingerSeconds), Clusters.hostSilence) }
    }

    mutating func receipt(for count: StopCount, at now: Instant) -> StopReceipt {
        expire(at: now)
        var receipt = StopReceipt()
        for (run, host) in hosts.sorted(by: { $0.key < $1.key }) {
            let tag = UInt32(truncatingIfNeeded: run)
            if host.presence.lingerSeconds == 0, host.presence.stops == count {
                if receipt.confirmed.count < StopReceipt.confirmedMax { receipt.confirmed.append(tag) }
            } else {
                receipt.pending.append(
                    .init(run: tag, name: host.presence.name, isSilent: now - host.at >= Clusters.hostSilence)
                )
            }
        }
        receipt.isComplete = receipt.pending.count <= StopReceipt.pendingMax
        receipt.pending = Array(receipt.pending.prefix(StopReceipt.pendingMax))
        return receipt
    }
}
