/// Notices that this node reaches another region only through other nodes. It watches one region at a time.
struct LinkWatch: Sendable {
    private var watch: (region: String, rounds: Int)?

    /// With 30 % loss in each direction, all pings of a watch fail by chance once in 3,000 times.
    private static let roundsMax = 6
    static let pingsPerRound = 2

    var region: String? { watch?.region }

    /// The region, once enough pings to it got no answer.
    var cutRegion: String? { watch.flatMap { $0.rounds > Self.roundsMax ? $0.region : nil } }

    /// A member of another region answered a relay before it answered this node.
    mutating func onDetour(to region: String) { watch = watch ?? (region, 0) }

    mutating func onRound() { watch?.rounds += 1 }

    mutating func stop() { watch = nil }
}
