import CRollcallSodium

/// Starts libsodium. Until then it would use its portable implementations, and not the fastest ones for this
/// processor.
package enum Sodium {
    /// Safe to call from any thread, any number of times.
    package static func prepare() { precondition(isReady, "libsodium did not start") }

    private static let isReady = sodium_init() >= 0
}

extension UnsafeRawBufferPointer {
    /// The address of the first byte, as libsodium takes it. The buffer may be empty, but must have an
    /// address.
    var octets: UnsafePointer<UInt8> {
        guard let baseAddress else { preconditionFailure("no memory") }
        return baseAddress.assumingMemoryBound(to: UInt8.self)
    }
}

extension UnsafeMutableRawBufferPointer {
    /// The address of the first byte, as libsodium takes it. The buffer may be empty, but must have an
    /// address.
    var octets: UnsafeMutablePointer<UInt8> {
        guard let baseAddress else { preconditionFailure("no memory") }
        return baseAddress.assumingMemoryBound(to: UInt8.self)
    }
}
