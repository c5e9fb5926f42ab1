/// An application whose shards a node gives out, as its operator configured it.
public struct ShardApplication: Hashable, Sendable {
    /// The application of all bots whose secret belongs to no other.
    public static let defaultName = "default"

    public var name: String
    /// `--max-shards` and `--max-concurrency`; what Discord says counts where they are nil.
    public var shards: Int?
    public var buckets: Int?
    /// `--grow-to`: the pool may grow by itself to so many shards; nil if an operator decides.
    public var growsTo: Int?
    /// `--identifies-per-day`; nil for the limit that Discord documents.
    public var identifies: Int?
    /// The reserve must leave some for the bots.
    public static let identifiesRange = 30...1_000_000
    /// Whether this node can ask Discord about it.
    public var hasToken: Bool

    public init(
        name: String = defaultName, shards: Int? = nil, buckets: Int? = nil, growsTo: Int? = nil,
        hasToken: Bool = false, identifies: Int? = nil
    ) {
        self.name = name
        self.shards = shards
        self.buckets = buckets
        self.growsTo = growsTo
        self.identifies = identifies
        self.hasToken = hasToken
    }

    public var id: ApplicationID { ApplicationID(name: name) }
}
