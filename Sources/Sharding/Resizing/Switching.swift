import GossipCore

/// A bot's progress in a live resize (docs/internals/grants.md). It is sent with each beat.
package struct Switching: Hashable, Sendable {
    /// The number of shards under which the bot handles events; 0 for a standby, which handles none yet.
    package var shards: UInt64
    /// The next number, if the bot could begin with it now.
    package var readyFor: UInt64 = 0
    /// The bot handles events under `shards` from this time on, in Discord's milliseconds. 0 if it never changed.
    package var since: UInt64 = 0

    package init(shards: UInt64) { self.shards = shards }

    package var isStandby: Bool { shards == 0 }

    /// The names of these fields in a beat.
    package enum Field: String, Sendable {
        case shards = "max_shards"
        case readyFor = "ready_for"
        case since = "switched_at"

        package var path: WritableKeyPath<Switching, UInt64> {
            switch self {
            case .shards: \.shards
            case .readyFor: \.readyFor
            case .since: \.since
            }
        }
    }

    /// The coordinator's answer to such a beat.
    package enum Order: Hashable, Sendable {
        /// Connect to Discord under this number of shards, too, but handle no events there yet.
        case prepare(shards: UInt64)
        /// Choose when to change to the next number. A standby begins at once.
        case now
        /// Begin with the events of this time, in Discord's milliseconds.
        case at(UInt64)
        /// Give the shard back, with a handover if possible. This one is also for bots outside a resize.
        case leave(LeaveReason)
        /// Only for a cluster whose beat has `progress` or `isLeaving`.
        case step(SwitchStep)
    }
}

/// `shards, readyFor, since varint`
extension Switching {
    func write(to writer: inout PayloadWriter) {
        for number in [shards, readyFor, since] { writer.varint(number) }
    }

    init?(from reader: inout PayloadReader) {
        guard let shards = reader.varint(), let readyFor = reader.varint(), let since = reader.varint() else {
            return nil
        }
        (self.shards, self.readyFor, self.since) = (shards, readyFor, since)
    }
}

/// `0`, or a byte 1 to 3 for the order, and its number as a varint; or 4 to restart, 5 to move, 6 and a step
extension Switching.Order {
    static func write(_ order: Switching.Order?, to writer: inout PayloadWriter) {
        switch order {
        case nil: writer.byte(0)
        case .prepare(let shards):
            writer.byte(1)
            writer.varint(shards)
        case .now: writer.byte(2)
        case .at(let time):
            writer.byte(3)
            writer.varint(time)
        case .leave(let reason): writer.byte(reason == .restart ? 4 : 5)
        case .step(let step):
            writer.byte(6)
            step.write(to: &writer)
        }
    }

    /// - Returns: nil if the bytes are invalid; `.some(nil)` if there is no order.
    static func read(from reader: inout PayloadReader) -> Switching.Order?? {
        switch reader.byte() {
        case 0: .some(nil)
        case 1: reader.varint().map { .prepare(shards: $0) }
        case 2: .some(.now)
        case 3: reader.varint().map { .at($0) }
        case 4: .some(.leave(.restart))
        case 5: .some(.leave(.move))
        case 6: SwitchStep(from: &reader).map { .step($0) }
        default: nil
        }
    }
}
