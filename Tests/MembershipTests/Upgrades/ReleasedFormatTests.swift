import FoundationEssentials
import Sharding
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations

/// `Tests/Releases/record_wire.py` recorded these bytes from running nodes.
@Suite("The datagrams and registers of a release decode, and encode to the same bytes")
struct ReleasedFormatTests {
    private struct Recording: Decodable {
        var groupKey: Data
        /// The seed of the node that received the datagrams and stored the rows.
        var nodeKey: Data
        var datagrams: [Data]
        var rows: [[Data]]

        init(_ release: String) throws {
            let tests = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
            let file = URL(filePath: "/\(tests)/Releases/wire/\(release).json")
            self = try JSONDecoder().decode(Recording.self, from: Data(contentsOf: file))
        }
    }

    static let releases = ["8cb815e", "0.4.0", "0.5.0", "0.6.0", "0.7.0"]

    /// Checks each datagram, and returns what they held.
    private func read(_ release: String) throws -> (
        types: Set<RecordType>, messages: [[UInt8]], notices: [NodeNotice]
    ) {
        let recording = try Recording(release)
        let groupKey = try #require(GroupKey(bytes: Array(recording.groupKey)))
        var opener = Opener(
            ownBoot: BootID(high: 1, low: 1),
            keyring: Keyring(keys: [groupKey], label: Array("rollcall".utf8)))
        var pairs = PairKeys(own: try #require(SigningKey(seed: Array(recording.nodeKey))))
        var types: Set<RecordType> = []
        var messages: [[UInt8]] = []
        var notices: [NodeNotice] = []
        for var datagram in recording.datagrams.map(Array.init) {
            try datagram.withUnsafeMutableBytes { bytes in
                let plaintext = try opener.open(bytes)
                var reader = try RecordReader(plaintext)
                var encoded = Array(plaintext.prefix(RecordReader.prologueBytes))
                while let record = reader.next() {
                    types.insert(record.type)
                    encoded += record.encoded()
                    try check(record)
                    if case .entry(let entry) = record, entry.key.space == .notices {
                        notices.append(try #require(NodeNotice(decoding: entry.payload)))
                    }
                    guard case .sealedMessage(let sealed) = record else { continue }
                    let opened = pairs.open(sealed, in: opener.last, from: reader.sender)
                    let items = ShardMessage.unpacked(try #require(opened))
                    #expect(!items.isEmpty)
                    messages += items
                    for message in items { check(message: message) }
                }
                #expect(encoded == Array(plaintext))
            }
        }
        return (types, messages, notices)
    }

    @Test(arguments: releases)
    func datagrams(release: String) throws {
        let (types, messages, _) = try read(release)
        #expect(
            types.isSuperset(of: [.ping, .ack, .member, .entry, .items, .voting, .candidacy, .sealedMessage])
        )
        #expect(Set(messages.map { $0[0] }).isSuperset(of: [32, 64, 65]))
    }

    @Test(arguments: releases.dropFirst())
    func notices(release: String) throws {
        let notices = try read(release).notices
        #expect(notices.allSatisfy { $0.level > .first && $0.version?.text == release && $0.commit != nil })
        #expect(notices.contains { $0.isDrained && $0.restart?.state == .cancelled })
    }

    @Test(arguments: releases.dropFirst())
    func shardRows(release: String) throws {
        var (sizes, reports): ([Int], [SessionReport]) = ([], [])
        for case .changes(.pool, let changes)? in try read(release).messages.map(
            FollowMessage.init(decoding:))
        {
            for bytes in changes.rows {
                switch try #require(ShardRow(encoded: bytes, at: WallTime(milliseconds: 1 << 40))) {
                case .pool(let summary): sizes.append(summary.size?.shards ?? 0)
                case .held(let holding): reports.append(holding.report)
                default: break
                }
            }
        }
        #expect(sizes.contains(4))
        #expect(reports.contains { $0.gateway == .connected && $0.guilds == 1_200 && $0.latency == 50_000 })
    }

    @Test(arguments: releases.dropFirst())
    func history(release: String) throws {
        var records: [HistoryRecord] = []
        let messages = try read(release).messages.filter { 144...159 ~= $0[0] }
        for bytes in messages {
            let message = try #require(HistoryMessage(encoded: bytes))
            #expect(message.encoded == bytes)
            guard case .page(_, _, _, let page, _) = message else { continue }
            for bytes in page {
                let record = try #require(HistoryRecord(encoded: bytes))
                #expect(record.encoded == bytes)
                records.append(record)
            }
        }
        #expect(Set(messages.map { $0[0] }) == [144, ["0.4.0", "0.5.0"].contains(release) ? 145 : 146])
        #expect(records.contains { $0.kind == .node && $0.what == "started" && $0.node == "node-1" })
    }

    private func check(_ record: Record) throws {
        switch record {
        case .member(let member): #expect(member.isSigned)
        case .voting(let bytes): _ = try VotingPacket(bytes)
        case .entry(let entry) where entry.key.space == .notices:
            #expect(entry.isSigned && NodeNotice(decoding: entry.payload)?.encoded() == entry.payload)
        case .entry(let entry) where entry.key.space == RegistrationEntry.space:
            #expect(entry.isSigned && RegistrationEntry(decoding: entry.payload)?.encoded() == entry.payload)
        default: break
        }
    }

    private func check(message: [UInt8]) {
        if MessageKind(of: message) == .shards { #expect(ShardMessage(encoded: message)?.encoded == message) }
        if MessageKind(of: message) == .following {
            #expect(FollowMessage(decoding: message)?.encoded == message)
        }
        if MessageKind(of: message) == .reports { #expect(ReportMessage(decoding: message) != nil) }
        if MessageKind(of: message) == .numbers { #expect(!NumberMessage.unpacked(message).isEmpty) }
    }

    @Test(arguments: releases)
    func registers(release: String) throws {
        let rows = try Recording(release).rows.map { VotingRow(key: Array($0[0]), value: Array($0[1])) }
        let registers = try VotingRestored(rows).lastAccepted.mapValues(\.value)
        let application = ShardApplication().id
        let pool = try #require(registers[ShardRegisters.pool(application)])
        let record = try #require(PoolRecord(encoded: pool))
        // The voter of these recordings had given its vote away before the resize. Only those of 0.5.0 and 0.7.0 took part in
        // the first number.
        let isEarly = ["0.5.0", "0.6.0", "0.7.0"].contains(release)
        let numbered = ["0.5.0", "0.7.0"].contains(release) ? 3 : 2
        #expect(record.encoded == pool)
        #expect((record.size?.shards, record.formerShards) == (isEarly ? (4, nil) : (8, 4)))
        let slots = try #require(registers[ShardRegisters.slots(0, of: application)])
        let block = try #require(SlotBlock(encoded: slots))
        let held = block.slots.filter { $0.session != nil }
        #expect(block.encoded == slots && held.count { !$0.isShort } == 3)
        #expect(held.count(where: \.isShort) == (release == Self.releases[0] ? 0 : 1))
        let numbers = registers.filter { $0.key.space == Ledger.space }.compactMap { Roll.run($0.value) }

        #expect(
            numbers.sorted { $0.first < $1.first }.flatMap(\.items)
                == ["node-0", "node-1", "node-2"].suffix(numbered).map { Array($0.utf8) })
    }
}
