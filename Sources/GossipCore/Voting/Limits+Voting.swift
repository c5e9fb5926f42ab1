extension Limits {
    /// Possible numbers of voters. Even ones bring nothing: a set of four needs three votes, like a set of
    /// five.
    package static let voterCounts = [1, 3, 5]
    /// Bytes of a packet between voters.
    package static let votingPacketBytesMax = messageBytesMax
    /// Bytes of a packet around its items: kind 1, set 16, epoch varint 10, sender 16, ballot 10 + 10 + 16 +
    /// 8, five sequence numbers of 10 and their count 1, count 2, signature 64.
    static let votingEnvelopeBytesMax = 204
    /// Bytes of a register's value. The largest item is that of a promise, with key 21, tag 1, ballot 44 and
    /// length 2: 1,000 - 204 - 68 = 728.
    package static let registerBytesMax = 720
    /// Registers that one voter holds. 5,000 clusters need at most one each for their numbers, and as many
    /// for shards. This is twice their sum.
    package static let registersMax = 20_000
    /// The highest number of a cluster in its fleet. It bounds what a hostile voter can claim.
    package static let numberMax: UInt32 = 1 << 20
    /// Candidacies that a mesh without voters may need: twice the largest `--bootstrap-expect`.
    static let foundersMax = 2_000
    /// Registers that one node decides at the same time.
    package static let proposalsMax = 1_024
    /// Answers that wait for the disk. Further ones are dropped, like packets that the network loses.
    package static let heldAnswersMax = 4_096
    /// Writes of a voter in all its life. A thousand a second would take 8,900 years. `Electorate` adds their
    /// number to its tokens, which have room for 2^62.
    static let votingWritesMax: UInt64 = 1 << 48
    /// A proposer that is refused skips so many rounds at most. Voters ignore a ballot that skips more than twice as many.
    /// Otherwise a hostile voter could use up all rounds at once, and nothing could be decided any more.
    static let skippedRoundsMax: UInt64 = 1 << 32
    /// Attempts at one proposal before it ends with an unknown outcome.
    static let attemptsMax = 32
}
