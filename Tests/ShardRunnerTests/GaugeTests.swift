import GossipCore
import Sharding
import Testing

@testable import ShardRunner

struct GaugeTests {
    @Test("The rate of events comes from two figures that are at least a second apart")
    func eventRate() {
        var gauge = ClusterGauge()
        func rate(after events: UInt64, atMilliseconds time: Int) -> Int? {
            gauge.take(ProgramFigures(events: events, loopDelay: 0.25), at: .zero + .milliseconds(time))
            return gauge.load.eventsPerMinute
        }
        #expect(rate(after: 1_000, atMilliseconds: 0) == nil)
        #expect(rate(after: 1_050, atMilliseconds: 5_000) == 600)
        #expect(rate(after: 1_100, atMilliseconds: 5_100) == 600)
        #expect(rate(after: 1_150, atMilliseconds: 10_000) == 1_200)
        #expect(gauge.load.delayMilliseconds == 250)
    }
}
