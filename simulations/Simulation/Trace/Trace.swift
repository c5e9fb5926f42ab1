/// A record of a run: a digest of all events and sent bytes (INV-14), and on request each event as a line of text.
package struct Trace {
    package enum Kind: UInt8, Sendable {
        case started, crashed, paused, resumed, sent, delivered, dropped, member, answered, committed
        case acted

        /// Whether a brief trace shows the event, because no call of `note` describes it.
        var isRare: Bool {
            switch self {
            case .started, .crashed, .paused, .resumed: true
            case .sent, .delivered, .dropped, .member, .answered, .committed, .acted: false
            }
        }
    }

    package struct Event: Sendable {
        package var time: UInt64
        package var kind: Kind
        package var host: Int32
        package var other: Int32
        package var number: UInt64
    }

    /// The digest of all events until now.
    package private(set) var digest: UInt64 = 0xCBF2_9CE4_8422_2325
    /// Receives each event as a line of text.
    package var sink: ((String) -> Void)?
    /// Whether to leave out the lines of single datagrams and commits, and of events that `note` also describes.
    var isBrief = false

    mutating func record(_ kind: Kind, at time: UInt64, host: Int, other: Int = -1, number: UInt64 = 0) {
        mix(time)
        mix(
            UInt64(kind.rawValue) << 56 ^ UInt64(truncatingIfNeeded: host) << 28
                ^ UInt64(truncatingIfNeeded: other))
        mix(number)
        guard let sink, !isBrief || kind.isRare else { return }
        let event = Event(
            time: time, kind: kind, host: Int32(truncatingIfNeeded: host),
            other: Int32(truncatingIfNeeded: other), number: number)
        sink(Self.line(event))
    }

    /// Writes a line of text to the sink. It does not change the digest.
    func note(_ text: @autoclosure () -> String, at time: UInt64) {
        if let sink { sink(Self.seconds(time) + " " + text()) }
    }

    /// A fast digest of bytes, eight at a time.
    static func digest(of bytes: ArraySlice<UInt8>) -> UInt64 {
        bytes.withUnsafeBytes { buffer in
            var digest: UInt64 = UInt64(buffer.count)
            var offset = 0
            while offset + 8 <= buffer.count {
                digest =
                    (digest ^ buffer.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian)
                    &* 0x9E37_79B9_7F4A_7C15
                digest ^= digest >> 29
                offset += 8
            }
            while offset < buffer.count {
                digest = (digest ^ UInt64(buffer[offset])) &* 0x100_0000_01B3
                offset += 1
            }
            return digest
        }
    }

    package static func line(_ event: Event) -> String {
        var line = "\(seconds(event.time)) \(event.kind) host \(event.host)"
        if event.other >= 0 { line += " other \(event.other)" }
        return line + " " + String(event.number, radix: 16)
    }

    /// `12.345678`: true seconds since the world began.
    package static func seconds(_ time: UInt64) -> String {
        let micros = String(time / 1_000 % 1_000_000)
        return "\(time / 1_000_000_000)." + String(repeating: "0", count: 6 - micros.count) + micros
    }

    private mutating func mix(_ word: UInt64) {
        digest = (digest ^ word) &* 0x9E37_79B9_7F4A_7C15
        digest ^= digest >> 32
    }
}
