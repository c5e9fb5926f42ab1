import CRollcallSodium
package import GossipCore

/// Random bytes for keys and boot ids, from the system through libsodium.
package enum SecureRandom {
    package static func bytes(_ count: Int) -> [UInt8] {
        Sodium.prepare()
        var bytes = [UInt8](repeating: 0, count: count)
        randombytes_buf(&bytes, count)
        return bytes
    }

    package static func word() -> UInt64 {
        bytes(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}

extension BootID {
    package static func random() -> BootID { BootID(high: SecureRandom.word(), low: SecureRandom.word()) }
}
