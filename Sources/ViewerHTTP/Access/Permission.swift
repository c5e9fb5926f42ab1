/// What a client needs for a route (docs/operating/secrets.md).
enum Permission: Sendable {
    /// No token, and there is no rate limit: probes, and the files of the page, which contain no secrets.
    case open
    /// A shard secret. These are shardman's routes, with their own form of errors.
    case shards
    /// An ingest token.
    case ingest
    /// A read token or a viewer token.
    case read
    /// A viewer token. If the node has none, reads and a bot's requests need the token in its state directory.
    case operate
    /// The token in the node's state directory. These routes decide who belongs to the mesh, or stop bots.
    case host
}

extension Route {
    var isOfBots: Bool { permission == .shards }
    var isOpen: Bool { permission == .open }

    /// Whether a request is admitted only with a right secret, if one is set.
    var provesClient: Bool { !isOpen && self != .shardStatus }
}
