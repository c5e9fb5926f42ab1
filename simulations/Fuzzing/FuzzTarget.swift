import GossipCore

/// The parts of a node that take bytes from others. Whatever they get, they answer with a value or an error, and never crash
/// (INV-10).
package enum FuzzTarget: String, CaseIterable, Sendable {
    case datagram, http, store, channel, calls

    /// Tries an input. It returns if the invariant holds, and traps otherwise. It may block.
    package func run(_ input: [UInt8]) {
        // Votes are signed 50 times as fast. The answers of the nodes stay the same.
        SignatureScheme.$current.withValue(.double) {
            switch self {
            case .datagram: DatagramTarget.run(input)
            case .http: HTTPTarget.run(input)
            case .store: StoreTarget.run(input)
            case .channel: ChannelTarget.run(input)
            case .calls: CallsTarget.run(input)
            }
        }
    }

    /// Valid inputs, made by the encoders of the package. So they follow each change of a format.
    package var seeds: [[UInt8]] {
        SignatureScheme.$current.withValue(.double) {
            switch self {
            case .datagram: DatagramTarget.seeds
            case .http: HTTPTarget.seeds
            case .store: StoreTarget.seeds
            case .channel: ChannelTarget.seeds
            case .calls: CallsTarget.seeds
            }
        }
    }
}
