package import GossipCore

/// Names one holder of a shard. It is a ULID that ends with the term in which the shard was granted, and with
/// the shard. So a coordinator finds the register of a session that it does not know, and a late request
/// cannot bring an ended session back in another term.
///
/// `time 48, milliseconds | random 48 | term 16 | generation 1 | shard 15`
package struct SessionID: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let high: UInt64
    package let low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    package static let randomByteCount = 6

    /// Names a request to connect, which has no shard yet.
    /// - Parameter random: `randomByteCount` bytes that nobody can guess.
    package init(_ time: WallTime, random: [UInt8]) {
        let bits = random.prefix(Self.randomByteCount).reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
        self.init(high: time.milliseconds << 16 | bits >> 32, low: bits << 32)
    }

    /// When it was made, by the clock of the node that it was made at.
    package var madeAt: WallTime { WallTime(milliseconds: high >> 16) }

    /// The shard that it was made for.
    package var shard: Int { Int(low & 0x7FFF) }

    /// Tells under which of the pool's counts of shards it was granted (`ShardCounts`).
    package var generation: UInt8 { UInt8(low >> 15 & 1) }

    /// Whether both name the same session. The generation changes if its bot changes to another count while it runs.
    func isSame(as other: SessionID) -> Bool { high == other.high && (low ^ other.low) & ~0x8000 == 0 }

    func moved(to generation: UInt8) -> SessionID {
        SessionID(high: high, low: low & ~0x8000 | UInt64(generation & 1) << 15)
    }

    /// The session that this request gets on a shard, in a term of the coordinator.
    func granted(_ shard: Int, _ generation: UInt8, in term: UInt64) -> SessionID {
        let place = UInt64(generation & 1) << 15 | UInt64(shard & 0x7FFF)
        return SessionID(high: high, low: request.low | (term & 0xFFFF) << 16 | place)
    }

    /// The session under which its holder stays in reserve after a switch. Both sides derive it, so the coordinator can promote the
    /// reserve before its first beat.
    package var inReserve: SessionID { SessionID(high: high &+ 1 << 16, low: low) }

    func wasGranted(in term: UInt64) -> Bool { low >> 16 & 0xFFFF == term & 0xFFFF }

    /// The id for the view, without the random bits. These are a password: they allow to renew or end the session.
    var shown: SessionID { SessionID(high: high & ~0xFFFF, low: low & 0xFFFF_FFFF) }

    /// The request to connect that it was granted to.
    var request: SessionID { SessionID(high: high, low: low & ~0xFFFF_FFFF) }

    /// The request for the shard at this position in a cluster. So any coordinator can tell which sessions belong together.
    func member(_ index: Int) -> SessionID { SessionID(high: high ^ UInt64(index), low: low).request }

    /// Names the grant of a session or a request: the bits that all its members share.
    var grant: SessionID { SessionID(high: high & ~UInt64(ClusterClaim.shardsMax - 1), low: low).request }

    package static func < (left: SessionID, right: SessionID) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }

    private static let digits = Array("0123456789ABCDEFGHJKMNPQRSTVWXYZ".utf8)

    /// 26 digits of Crockford's base 32.
    package var description: String {
        let text = stride(from: 125, through: 0, by: -5).map { Self.digits[Int(bits(from: $0) & 31)] }
        return String(decoding: text, as: UTF8.self)
    }

    /// - Returns: nil unless `text` is a ULID, in either case.
    package init?(_ text: String) {
        guard text.utf8.count == 26 else { return nil }
        var high: UInt64 = 0
        var low: UInt64 = 0
        for (place, character) in text.utf8.enumerated() {
            let upper = character >= 97 && character <= 122 ? character - 32 : character
            guard let digit = Self.digits.firstIndex(of: upper), place > 0 || digit < 8 else { return nil }
            high = high << 5 | low >> 59
            low = low << 5 | UInt64(digit)
        }
        self.init(high: high, low: low)
    }

    /// The lowest bits of the value shifted right.
    private func bits(from shift: Int) -> UInt64 {
        if shift >= 64 { return high >> UInt64(shift - 64) }
        return shift == 0 ? low : low >> UInt64(shift) | high << UInt64(64 - shift)
    }
}
