import Membership

@testable import GossipCore
@testable import Operations
@testable import member_agent

/// Sample values for tests of the store.
enum Sample {
    static let large = [UInt8](repeating: 7, count: 800)

    static func request(_ change: PersistRequest.Change, token: UInt64? = nil) -> PersistRequest {
        PersistRequest(change: change, token: token.map { PersistToken($0) })
    }

    static func entry(_ key: String, payload: [UInt8] = [1], ticks: UInt64 = 5) -> Entry {
        Entry(
            key: EntryKey(space: Keyspace(rawValue: 1), bytes: Array(key.utf8)),
            stamp: Stamp(ticks: ticks, writer: NodeID(high: 1, low: 2)), payload: payload)
    }

    static func notice(_ problem: Problem) -> Notice {
        Notice(at: WallTime(milliseconds: 1_800_000_000_000), headline: "The bot is down", problem: problem)
    }

    /// A notice of which only the number matters.
    static func notice(_ number: Int) -> Notice {
        notice(Problem(.nodeDead, "n\(number)", .down, "node \(number) is dead", why: "", remedy: ""))
    }

    static func member(_ number: UInt64, http: Bool = false) -> MemberRecord {
        MemberRecord(
            id: NodeID(high: number, low: .max), incarnation: Incarnation(number), state: .alive, bootTag: 4,
            gossip: Address(ipv4: 0x7F00_0001, port: 9189),
            http: http ? Address(high: 1, low: 2, port: 3) : nil, name: "node-\(number)", region: "asia")
    }
}
