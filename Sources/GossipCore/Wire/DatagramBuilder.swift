/// A datagram that is being built at the end of an outbox. Each outbox can have one at a time. A datagram
/// that is dropped before `finish` leaves nothing behind.
///
///     var datagram = DatagramBuilder(to: peer, from: id, in: &outbox)
///     datagram.append(.ack(ack), in: &outbox)
///     traffic.sentBytes += UInt64(datagram.finish(with: &sealer, in: &outbox))
struct DatagramBuilder: ~Copyable {
    let to: Address
    private let start: Int
    /// Records in the datagram so far.
    private(set) var count = 0
    /// Bytes that are left for records, with their type and length.
    private(set) var room: Int
    /// Bytes that a small datagram leaves unused.
    private var reserve: Int

    static let roomMax = Limits.plaintextBytesMax - RecordReader.prologueBytes
    private static let lineageBytes = 18

    /// Begins a datagram with an empty header and the prologue.
    /// - Parameter isSmall: keeps it within `Limits.smallDatagramBytes`, unless a single record is larger.
    init(
        to: Address, from sender: NodeID, flags: PrologueFlags = [], isSmall: Bool = false,
        in outbox: inout Outbox
    ) {
        self.to = to
        // Removes what an unfinished datagram left behind.
        start = outbox.datagrams.last?.range.upperBound ?? 0
        reserve = isSmall ? Limits.datagramBytesMax - Limits.smallDatagramBytes : 0
        room = Self.roomMax - reserve
        if outbox.bytes.count > start { outbox.bytes.removeSubrange(start...) }
        outbox.write(Limits.headerBytes + RecordReader.prologueBytes) { writer in
            for _ in 0..<Limits.headerBytes { writer.byte(0) }
            sender.write(to: &writer)
            writer.byte(flags.rawValue)
        }
    }

    /// Appends a record if it fits. Otherwise nothing changes.
    @discardableResult
    mutating func append(_ record: Record, in outbox: inout Outbox) -> Bool {
        let body = record.bodyBytes
        let size = Record.frameBytes(body: body)
        if size > room {
            // A record that cannot be split travels alone, or behind the lineage.
            let used = Self.roomMax - room - reserve
            guard used <= Self.lineageBytes, size <= room + reserve else { return false }
            (room, reserve) = (size, room + reserve - size)
        }
        outbox.write(size) { writer in record.write(to: &writer, bodyBytes: body) }
        room -= size
        count += 1
        return true
    }

    /// Appends a record that was encoded before (`Record.encoded`), if it fits.
    @discardableResult
    mutating func append(encoded record: [UInt8], in outbox: inout Outbox) -> Bool {
        guard record.count <= room else { return false }
        outbox.bytes.append(contentsOf: record)
        room -= record.count
        count += 1
        return true
    }

    /// Fills a nearly empty datagram up to `Limits.datagramBytesMax`.
    mutating func pad(in outbox: inout Outbox) {
        // The type takes one byte, and the length two.
        let body = room + reserve - 3
        outbox.write(body + 3) { writer in
            writer.byte(0)
            writer.varint(UInt64(body))
            for _ in 0..<body { writer.byte(0) }
        }
        (room, reserve) = (0, 0)
    }

    /// Seals the datagram in place, and adds it to the outbox.
    /// - Returns: its size in bytes, without the headers of UDP and IP.
    @discardableResult
    consuming func finish(with sealer: inout Sealer, in outbox: inout Outbox) -> Int {
        outbox.write(Limits.tagBytes) { writer in
            for _ in 0..<Limits.tagBytes { writer.byte(0) }
        }
        let range = start..<outbox.bytes.count
        outbox.bytes.withUnsafeMutableBytes { bytes in
            sealer.seal(UnsafeMutableRawBufferPointer(rebasing: bytes[range]))
        }
        outbox.datagrams.append(Outbox.Datagram(to: to, range: range))
        return range.count
    }
}

extension Outbox {
    /// Appends exactly `size` bytes to the outbox.
    @inline(__always)
    fileprivate mutating func write(_ size: Int, _ body: (inout WireWriter) -> Void) {
        bytes.append(addingCapacity: size) { span in
            span.withUnsafeMutableBufferPointer { buffer, count in
                var writer = WireWriter(UnsafeMutableRawBufferPointer(buffer))
                body(&writer)
                precondition(writer.count == size)
                count = size
            }
        }
    }
}
