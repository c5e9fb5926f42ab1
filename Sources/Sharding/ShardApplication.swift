/// An application whose shards a node gives out, as its operator configured it.
package struct ShardApplication: Hashable, Sendable {
    /// The application of all bots whose secret belongs to no other.
    package static let defaultName = "default"

    package var name: String
    /// `--max-shards` and `--max-concurrency`; what Discord says counts where they are nil.
    package var shards: Int?
    package var buckets: Int?
    /// `--grow-to`: the pool may grow by itself to so many shards; nil if an operator decides.
    package var growsTo: Int?
    /// `--identifies-per-day`; nil for the limit that Discord documents.
    package var identifies: Int?
    /// The reserve must leave some for the bots.
    package static let identifiesRange = 30...1_000_000
    /// Whether this node can ask Discord about it.
    package var hasToken: Bool

    package init(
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

    package var id: ApplicationID { ApplicationID(name: name) }
}
