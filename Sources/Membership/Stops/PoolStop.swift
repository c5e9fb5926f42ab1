package import GossipCore
import Sharding

/// Counts the stops and resumes of a bot, so an odd number means stopped. The highest one counts (docs/internals/stops.md).
package struct StopCount: Hashable, Comparable, Sendable {
    package private(set) var number: UInt64 = 0

    package init() {}

    package init(from reader: inout PayloadReader) { number = reader.varint(max: UInt64(UInt32.max)) ?? 0 }

    package var isStopped: Bool { !number.isMultiple(of: 2) }

    /// The next count in this state; itself if it has that state.
    package func changed(toStopped wanted: Bool) -> StopCount {
        var next = self
        if isStopped != wanted { next.number += 1 }
        return next
    }

    package static func < (left: StopCount, right: StopCount) -> Bool { left.number < right.number }
}

/// Whether an operator has stopped a bot, and what the nodes have confirmed.
package struct PoolStop: Hashable, Sendable {
    package var count = StopCount()
    /// When this node has heard of that count, by its own clock; nil if that was before its start.
    package var changedAt: WallTime?
    /// Those for this count.
    package var receipts: [NodeID: StopReceipt] = [:]

    package init() {}

    package var isStopped: Bool { count.isStopped }
}

/// What one node knows of the runs of `exec` that use it.
package struct StopReceipt: Hashable, Sendable {
    package struct Host: Hashable, Sendable {
        /// A tag of `HostMessage.run`.
        package var run: UInt32
        package var name: String
        package var isSilent: Bool
    }

    /// With the longest names, both lists take 570 bytes of an entry.
    static let pendingMax = 8
    static let confirmedMax = 64
    private static let nameBytesMax = 32

    /// Whether the stop is on its disk, its hosts have had time to report, and all that are pending are listed.
    package var isComplete = false
    /// They may still run a program.
    package var pending: [Host] = []
    /// They run none. Another node may still list them as silent.
    package var confirmed: [UInt32] = []
}

/// `complete 1 | pending: run 4, name, silent 1 | confirmed: 4 each`
extension StopReceipt {
    func write(to writer: inout PayloadWriter) {
        writer.byte(isComplete ? 1 : 0)
        writer.list(pending) { writer, host in
            writer.word32(host.run)
            writer.text(host.name, max: Self.nameBytesMax)
            writer.byte(host.isSilent ? 1 : 0)
        }
        writer.list(confirmed) { $0.word32($1) }
    }

    init?(from reader: inout PayloadReader) {
        guard let isComplete = reader.flag(), let pending = reader.list(max: Self.pendingMax, Self.host),
            let confirmed = reader.list(max: Self.confirmedMax, { $0.word32() })
        else { return nil }
        self.init(isComplete: isComplete, pending: pending, confirmed: confirmed)
    }

    private static func host(from reader: inout PayloadReader) -> Host? {
        guard let run = reader.word32(), let name = reader.text(max: nameBytesMax),
            let isSilent = reader.flag()
        else { return nil }
        return Host(run: run, name: name, isSilent: isSilent)
    }
}
