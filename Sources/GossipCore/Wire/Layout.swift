// The bytes of all records. The encoder and the decoder of each type are side by side.
//
//     prologue      sender NodeID | flags 1 (PrologueFlags)
//     record        type 1 | length varint | body
//
//     NodeID        16 bytes as people write them
//     Address       IPv6 or IPv4-mapped 16 as people write it | port 2
//     bytes, text   length varint | as many bytes
//     range         depth 1 | path 2
//
//      0 padding        zeros, which readers skip like any unknown record
//      1 ping           challenge 8 | target 8 | incarnation varint | fingerprint 8
//      2 ack            challenge 8 | incarnation varint | fingerprint 8 | clock 4
//      3 ping-request   challenge 8 | target NodeID | address
//      4 nack           challenge 8
//      5 indirect ack   challenge 8 | target NodeID | incarnation varint
//      6 suspect        member NodeID | incarnation varint | by NodeID
//      7 dead           the same
//      8 member         id NodeID | incarnation varint | state 1 | boot tag 4 | gossip address
//                       | http 1: 0 (none), 1 (at the gossip IP) and port 2, or 2 and address
//                       | name text | region text | forgotten-at varint | proof bytes: key 32, signature 64
//      9 entry          space 1 | key bytes | ticks 8 | writer NodeID | payload bytes
//                      | proof bytes: key 32, signature 64, if the space is signed
//     11 ranges         count 1 | count of: range | items varint | fingerprint 8
//     12 items          range | count varint | count of: key hash 8 | version hash 8
//     13 want           count varint | count of: key hash 8
//     14 message        all of the body
//     16 voting         all of the body (VotingMessage+Layout.swift)
//     17 lineage        lineage 16
//     18 call           challenge 8
//     19 candidacy      challenge 8 | candidacy (Candidacy.swift)
//     20 affiliation    challenge 8 | affiliation (Affiliation.swift) | key 32 | signature 64
//     21 boot           challenge 8 | started at varint | boot tag 4 | signature 64
//                       tail: uptime 8 | signature 64
//     22 sealed message sender's key 32 | tag 16 | the encrypted message
//
// Integers are little-endian. Varints are LEB128 in their shortest form, so each value has only one encoding.

/// A value that can be written to a datagram and read from it.
protocol WireValue {
    func write(to sink: inout some WireSink)
    init(from reader: inout WireReader) throws(WireError)
}

extension NodeID: WireValue {
    static let wireBytes = 16

    @inline(__always)
    func write(to sink: inout some WireSink) {
        sink.ordered64(high)
        sink.ordered64(low)
    }

    @inline(__always)
    init(from reader: inout WireReader) throws(WireError) {
        self.init(high: try reader.ordered64(), low: try reader.ordered64())
    }
}

extension Address: WireValue {
    @inline(__always)
    func write(to sink: inout some WireSink) {
        sink.ordered64(high)
        sink.ordered64(low)
        sink.word16(port)
    }

    @inline(__always)
    init(from reader: inout WireReader) throws(WireError) {
        self.init(high: try reader.ordered64(), low: try reader.ordered64(), port: try reader.word16())
    }
}

extension Incarnation: WireValue {
    @inline(__always)
    func write(to sink: inout some WireSink) { sink.varint(number) }

    @inline(__always)
    init(from reader: inout WireReader) throws(WireError) { self.init(try reader.varint()) }
}

extension Stamp: WireValue {
    @inline(__always)
    func write(to sink: inout some WireSink) {
        sink.word64(ticks)
        writer.write(to: &sink)
    }

    @inline(__always)
    init(from reader: inout WireReader) throws(WireError) {
        self.init(ticks: try reader.word64(), writer: try NodeID(from: &reader))
    }
}

extension Ping: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        sink.word64(target)
        incarnation.write(to: &sink)
        sink.word64(fingerprint)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        target = try reader.word64()
        incarnation = try Incarnation(from: &reader)
        fingerprint = try reader.word64()
    }
}

extension Ack: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        incarnation.write(to: &sink)
        sink.word64(fingerprint)
        sink.word32(clockMinutes)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        incarnation = try Incarnation(from: &reader)
        fingerprint = try reader.word64()
        clockMinutes = try reader.word32()
    }
}

extension PingRequest: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        target.write(to: &sink)
        address.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        target = try NodeID(from: &reader)
        address = try Address(from: &reader)
    }
}

extension Nack: WireValue {
    func write(to sink: inout some WireSink) { sink.word64(challenge) }

    init(from reader: inout WireReader) throws(WireError) { challenge = try reader.word64() }
}

extension IndirectAck: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        target.write(to: &sink)
        incarnation.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        target = try NodeID(from: &reader)
        incarnation = try Incarnation(from: &reader)
    }
}

extension BootAnswer: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        sink.varint(startedAt.milliseconds)
        sink.word32(bootTag)
        signature.write(to: &sink)
        guard let uptime else { return }
        sink.word64(uptime.milliseconds)
        uptime.signature.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        startedAt = WallTime(milliseconds: try reader.varint())
        bootTag = try reader.word32()
        signature = try Signature(from: &reader)
        guard reader.remaining >= Uptime.wireBytes else { return }
        uptime = Uptime(milliseconds: try reader.word64(), signature: try Signature(from: &reader))
    }
}

extension Accusation: WireValue {
    func write(to sink: inout some WireSink) {
        member.write(to: &sink)
        incarnation.write(to: &sink)
        by.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        member = try NodeID(from: &reader)
        incarnation = try Incarnation(from: &reader)
        by = try NodeID(from: &reader)
    }
}

extension MemberRecord: WireValue {
    func write(to sink: inout some WireSink) {
        id.write(to: &sink)
        incarnation.write(to: &sink)
        sink.byte(state.rawValue)
        sink.word32(bootTag)
        gossip.write(to: &sink)
        if let http, http.isAtHost(of: gossip) {
            sink.byte(1)
            sink.word16(http.port)
        } else {
            sink.byte(http == nil ? 0 : 2)
            http?.write(to: &sink)
        }
        sink.text(name)
        sink.text(region)
        sink.varint(forgottenAt.milliseconds)
        sink.bytes(proof)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let id = try NodeID(from: &reader)
        let incarnation = try Incarnation(from: &reader)
        guard let state = MemberState(rawValue: try reader.byte()) else { throw .value }
        let bootTag = try reader.word32()
        let gossip = try Address(from: &reader)
        let http: Address?
        switch try reader.byte() {
        case 0: http = nil
        case 1: http = Address(high: gossip.high, low: gossip.low, port: try reader.word16())
        case 2:
            let address = try Address(from: &reader)
            guard !address.isAtHost(of: gossip) else { throw .value }
            http = address
        default: throw .value
        }
        self.init(
            id: id, incarnation: incarnation, state: state, bootTag: bootTag, gossip: gossip, http: http,
            name: try reader.text(max: Limits.nameBytesMax),
            region: try reader.text(max: Limits.nameBytesMax),
            forgottenAt: WallTime(milliseconds: try reader.varint()),
            proof: try reader.bytes(max: Proof.byteCount))
    }
}

extension Entry: WireValue {
    func write(to sink: inout some WireSink) {
        sink.byte(key.space.rawValue)
        sink.bytes(key.bytes)
        stamp.write(to: &sink)
        sink.bytes(payload)
        sink.bytes(proof)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let space = Keyspace(rawValue: try reader.byte())
        self.init(
            key: EntryKey(space: space, bytes: try reader.bytes(max: Limits.keyBytesMax)),
            stamp: try Stamp(from: &reader),
            payload: try reader.bytes(max: Limits.entryPayloadBytesMax),
            proof: try reader.bytes(max: Proof.byteCount))
    }
}

extension TreeRange: WireValue {
    func write(to sink: inout some WireSink) {
        sink.byte(depth)
        sink.word16(path)
    }

    init(from reader: inout WireReader) throws(WireError) {
        depth = try reader.byte()
        path = try reader.word16()
        guard depth <= Self.depthMax, path >> (4 * UInt16(depth)) == 0 else { throw .value }
    }
}

extension RangeSummary: WireValue {
    static let wireBytesMin = 12

    func write(to sink: inout some WireSink) {
        range.write(to: &sink)
        sink.varint(items)
        sink.word64(fingerprint)
    }

    init(from reader: inout WireReader) throws(WireError) {
        range = try TreeRange(from: &reader)
        items = try reader.varint()
        fingerprint = try reader.word64()
    }
}

extension Ranges: WireValue {
    func write(to sink: inout some WireSink) {
        precondition(summaries.count <= Self.countMax)
        sink.byte(UInt8(truncatingIfNeeded: summaries.count))
        for summary in summaries { summary.write(to: &sink) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        summaries = try reader.list(
            count: Int(try reader.byte()), bytesMin: RangeSummary.wireBytesMin, RangeSummary.init(from:))
    }
}

extension ItemHash: WireValue {
    static let wireBytes = 16

    func write(to sink: inout some WireSink) {
        sink.word64(key)
        sink.word64(version)
    }

    init(from reader: inout WireReader) throws(WireError) {
        key = try reader.word64()
        version = try reader.word64()
    }
}

extension Items: WireValue {
    func write(to sink: inout some WireSink) {
        range.write(to: &sink)
        sink.varint(UInt64(hashes.count))
        for hash in hashes { hash.write(to: &sink) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        range = try TreeRange(from: &reader)
        hashes = try reader.list(
            count: try reader.count(max: Self.countMax), bytesMin: ItemHash.wireBytes, ItemHash.init(from:))
    }
}

extension Want: WireValue {
    func write(to sink: inout some WireSink) {
        sink.varint(UInt64(keys.count))
        for key in keys { sink.word64(key) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        keys = try reader.list(count: try reader.count(max: Self.countMax), bytesMin: 8) {
            reader throws(WireError) in try reader.word64()
        }
    }
}
