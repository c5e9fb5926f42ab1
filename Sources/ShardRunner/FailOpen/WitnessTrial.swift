import GossipCore
import Membership

/// Tests whether an identify lowers Discord's count in time, by a reading before a turn and one after it.
struct WitnessTrial: Sendable {
    private enum Phase {
        case resting(until: Instant)
        case wanted
        case ready(CountReading.Count)
        case turned(CountReading.Count, Identify, at: Instant)
        /// The count has not fallen. That shows a lag only if the identify was made.
        case doubted(Identify)
    }

    typealias Identify = (process: Host.ProcessID, shard: Int)

    /// The longest time from a turn until the count shows its identify.
    static let lag = Instant.Span.seconds(3)
    private static let period = Instant.Span.seconds(600)

    private(set) var proof = WitnessProof.untested
    private var phase = Phase.resting(until: .zero)

    func wantsReading(at now: Instant) -> Bool {
        switch phase {
        case .wanted: true
        case .turned(_, _, let time): now - time >= Self.lag
        case .resting, .ready, .doubted: false
        }
    }

    mutating func onStart(at now: Instant) {
        if case .resting(let until) = phase, until <= now { phase = .wanted }
        if case .ready = phase { phase = .wanted }
    }

    mutating func onTurn(_ identify: Identify, at now: Instant) {
        switch phase {
        case .ready(let before): phase = .turned(before, identify, at: now)
        case .doubted(let doubted) where doubted == identify: phase = .resting(until: now)
        case .wanted: phase = .resting(until: now)
        default: break
        }
    }

    mutating func take(_ count: CountReading.Count, askedAt: Instant) {
        switch phase {
        case .wanted, .ready: phase = .ready(count)
        case .turned(let before, let identify, let time):
            let isSameDay = count.isOfSameDay(asEarlier: before)
            if isSameDay, count.left >= before.left {
                if askedAt - time >= Self.lag { phase = .doubted(identify) }
            } else if isSameDay, askedAt - time <= Self.lag + .milliseconds(500) {
                (proof, phase) = (.prompt, .resting(until: askedAt + Self.period))
            } else {
                phase = .resting(until: askedAt)
            }
        case .resting, .doubted: break
        }
    }

    /// - Parameter isConnected: returns nil if the process has ended.
    mutating func review(at now: Instant, isConnected: (Identify) -> Bool?) {
        if case .turned(_, _, let time) = phase, now - time > Runner.minute { phase = .resting(until: now) }
        guard case .doubted(let identify) = phase else { return }
        guard let isConnected = isConnected(identify) else { return phase = .resting(until: now) }
        if isConnected { (proof, phase) = (.late, .resting(until: now + Self.period)) }
    }
}
