import GossipCore

/// What a coordinator tells the voters once it has stopped acting for good (docs/internals/grants.md, Who coordinates). Without it, a
/// successor must assume that every lease was renewed at the last moment.
package struct Farewell: Hashable, Sendable {
    package struct Lease: Hashable, Sendable {
        var session: SessionID
        /// Until its shard may go to another session.
        var milliseconds: UInt64
    }

    var term: UInt64
    /// Those whose bots have been silent.
    var leases: [Lease]

    /// As many as fit a datagram.
    static let leasesMax = 32
    /// Further leases keep their full time.
    static let messagesMax = 32
}

/// `term varint | count varint | leases, each: session 16, milliseconds varint`
extension Farewell {
    func write(to writer: inout PayloadWriter) {
        writer.varint(term)
        writer.varint(UInt64(leases.count))
        for lease in leases {
            writer.session(lease.session)
            writer.varint(lease.milliseconds)
        }
    }

    init?(from reader: inout PayloadReader) {
        guard let term = reader.varint(), let count = reader.varint(max: UInt64(Self.leasesMax)) else {
            return nil
        }
        self.init(term: term, leases: [])
        for _ in 0..<count {
            guard let session = reader.session(), let milliseconds = reader.varint(max: 1 << 32)
            else { return nil }
            leases.append(Lease(session: session, milliseconds: milliseconds))
        }
    }
}

/// The farewell of one term, as a voter has heard it.
struct HeardFarewell: Sendable {
    let coordinator: NodeID
    let term: UInt64
    let at: Instant
    private(set) var deadlines: [SessionID: Instant] = [:]

    init(_ farewell: Farewell, from sender: NodeID, at now: Instant) {
        (coordinator, term, at) = (sender, farewell.term, now)
    }

    mutating func add(_ leases: [Farewell.Lease], at now: Instant) {
        for lease in leases where deadlines.count < Farewell.leasesMax * Farewell.messagesMax {
            deadlines[lease.session] =
                now + Instant.Span.milliseconds(Int(lease.milliseconds)).withClockMargin
        }
    }

    /// An old farewell does not count, because restored disks can repeat a term.
    func ends(_ record: PoolRecord, at now: Instant) -> Bool {
        record.coordinator == coordinator && record.term == term && now - at < .seconds(30)
    }
}
