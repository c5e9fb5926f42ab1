/// Whether this node founds the voters, while there are none (docs/internals/voting.md, Founding).
struct Founding: Sendable {
    enum Step {
        case found
        /// Ask again at this time.
        case ask(at: Instant)
        /// Other nodes have to come, or to support a founder.
        case wait
    }

    /// The node that this one supports as the founder, until that one is held dead. Each node supports only one, and
    /// remembers it on its disk. So two founders need at least twice as many nodes as `--bootstrap-expect` says.
    var founder: NodeID?

    private let settings: VotingSettings
    private let hasSeeds: Bool
    private let startedAt: Instant
    /// Since when this node is known to be the first of the seeds; nil if it is not.
    private var firstSeedSince: Instant?
    /// How many nodes have a candidacy, and since when.
    private var pollStands: (count: Int, since: Instant) = (0, .zero)

    /// A node chooses the founder that it supports when no more nodes have come for this long.
    private static let pollPause = Instant.Span.seconds(1)

    init(_ settings: VotingSettings, hasSeeds: Bool, at now: Instant) {
        self.settings = settings
        self.hasSeeds = hasSeeds
        startedAt = now
    }

    /// Whether this node takes part at all.
    var isPossible: Bool { settings.bootstrapExpect > 0 || firstSeedSince != nil }

    /// - Returns: whether this is new.
    mutating func noteSeeds(isFirstSeed: Bool, at now: Instant) -> Bool {
        guard isFirstSeed != (firstSeedSince != nil) else { return false }
        firstSeedSince = isFirstSeed ? now : nil
        return true
    }

    mutating func next(_ candidacies: Candidacies, _ mesh: MeshView) -> Step {
        guard isPossible else { return .wait }
        if settings.bootstrapExpect <= 1 { return alone(mesh) }
        if let founder, founder != mesh.own.id, mesh.record(of: founder)?.state.isLiving != true {
            self.founder = nil
        }
        let poll = candidacies.poll(for: mesh.own.id, mesh)
        let needed = max(UInt64(settings.bootstrapExpect), poll.expects)
        if poll.count != pollStands.count { pollStands = (poll.count, mesh.now) }
        if founder == nil, poll.count >= needed {
            // Nodes that start together hear of each other at different times, and would support different ones.
            let due = pollStands.since + Self.pollPause
            guard due <= mesh.now else { return .ask(at: due) }
            founder = poll.lowest
        }
        return founder == mesh.own.id && poll.supporters + 1 >= needed ? .found : .wait
    }

    /// Founds at once if there is nobody to ask. Otherwise other nodes first get time to answer.
    private func alone(_ mesh: MeshView) -> Step {
        let mayKnowVoters = hasSeeds || mesh.members.count > 0
        // The first seed asks the others only when it has their addresses.
        let askedAt = firstSeedSince ?? startedAt
        let due = mayKnowVoters ? askedAt + settings.timing.foundingPatience : startedAt
        if mesh.now < due { return .ask(at: due) }
        return settings.mayVote ? .found : .wait
    }
}
