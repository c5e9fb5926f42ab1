import ArgumentParser
import GossipCore

/// Measures the processor time that the core needs for a datagram, and compares it with libsodium alone.
///
/// Method
/// - The datagram is a ping of `bytes` bytes with the sender's record. The node knows the sender, and `members`
///   members in all.
/// - `sealed` builds the records and seals them. `opened` checks size, version, key hint, tag and replay window.
///   `decoded` also decodes each record. `handled` is the whole of `Node.handle`, which also builds and seals the
///   ack.
/// - `libsodium` seals or opens as many bytes with one call of XChaCha20-Poly1305. `handled` is compared with opening
///   the ping and sealing the ack.
/// - Each round runs all stages over 1,000 new datagrams, so that all stages see the same state of the machine. The
///   time is the thread's processor time, so that other processes matter less. Each result is the median of all
///   rounds, after a tenth as many to warm up.
/// - `benchmarks/run core` runs it in release mode.
@main
struct Bench: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measures the processor time of the core for a datagram.")

    @Option(help: "The number of rounds.")
    var rounds = 200

    @Option(help: "The size of the ping in bytes, 160 to 280.")
    var bytes = 200

    @Option(help: "The number of members that the node knows.")
    var members = 100

    func validate() throws {
        guard rounds > 0 else { throw ValidationError("--rounds must be at least 1") }
        guard Fixture.sizes.contains(bytes) else {
            throw ValidationError(
                "--bytes must be \(Fixture.sizes.lowerBound) to \(Fixture.sizes.upperBound)")
        }
        guard members > 0 else { throw ValidationError("--members must be at least 1") }
    }

    mutating func run() throws {
        var fixture = Fixture(bytes: bytes, members: members)
        var samples = Stage.allCases.map { _ in [Double]() }
        let warmUp = rounds / 10 + 1
        for round in 0..<(warmUp + rounds) {
            for stage in Stage.allCases {
                let nanoseconds = fixture.run(stage)
                if round >= warmUp { samples[stage.rawValue].append(nanoseconds) }
            }
        }
        let medians = samples.map { $0.sorted()[$0.count / 2] }
        print(Table.of(medians, bytes: fixture.pingBytes, ackBytes: fixture.ackBytes, members: members))
    }
}
