import GossipCore
import Testing

@testable import Sharding

struct MandateTests {
    @Test("The shares of all clusters never exceed the budget", arguments: [1, 48, 256, 1_024])
    func shares(count: Int) {
        for available in 0...3_000 {
            let sum = stride(from: 0, to: count, by: 16).reduce(0) {
                $0 + Mandate.share(of: available, for: min(16, count - $1), among: count)
            }
            #expect(sum <= (available < 2 * count ? available : available / 2))
            #expect(sum >= count || available < count)
        }
    }

    @Test("A beat carries its host's turns with or without progress", arguments: [SwitchProgress.idle, nil])
    func turns(progress: SwitchProgress?) {
        var report = SessionReport()
        (report.cluster, report.progress, report.ownTurns, report.hasSigns) = (1, progress, 300, true)
        let beat = HostRequest.beat(SessionID(high: 1, low: 2), report)
        #expect(HostRequest(encoded: beat.encoded) == beat)
    }

    @Test("The share of a silent host is held back until it is heard, or for a day")
    func silentHost() {
        var turns = HostTurns(PoolRecord(coordinator: NodeID(high: 1, low: 1), boot: 1, hold: 1))
        let sessions = (1...3).map { SessionID(high: UInt64($0) << 32, low: 0) }
        for session in sessions {
            let grant = Grant(
                of: session, to: .init(instance: session.high, cluster: 1), isShort: true, isTold: true,
                until: .zero)
            turns.holdBack(100, for: grant, at: WallTime(milliseconds: 0))
        }
        var held = [turns.heldBack(at: WallTime(milliseconds: 0))]
        turns.onBeat(of: sessions[0], at: nil, turns: 0)
        turns.onClaim(ClusterClaim(host: sessions[1].high + 1, size: 1, room: 1))
        for seconds in [86_399, 86_400] {
            held.append(turns.heldBack(at: WallTime(milliseconds: UInt64(seconds) * 1_000)))
        }
        #expect(held == [300, 100, 0])
    }
}
