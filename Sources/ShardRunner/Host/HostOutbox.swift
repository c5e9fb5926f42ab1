import GossipCore
import Membership

/// Collects the effects of one event, and puts the requests that can travel together into one exchange.
struct HostOutbox: Sendable {
    var effects: [Host.Effect] = []
    var pending = NodeExchange()
    /// Whether the exchange leaves even if it is empty, for the facts in its answer.
    var wantsFacts = false
    /// The last ones, for `Host.Launch.pool`.
    var facts: HostFacts?
    /// `NodeCall.peer`.
    var peer: String?
    /// `HostMessage.isGreeting`.
    var greets = false
    /// New requests for turns, for the `TurnLine`; nil while each has to travel alone.
    var turns: [NodeCall]?
    /// Then all nodes know `HostedCluster.State.alone`.
    var hasHadMandate = false
    private let isBatching: Bool
    private let run: UInt64
    private var serial: UInt64 = 0

    init(isBatching: Bool, run: UInt64 = 0) { (self.isBatching, self.run) = (isBatching, run) }

    mutating func ask(_ call: NodeCall) {
        var call = call
        call.peer = peer
        if call.request.isTurn, call.ticket == 0, turns?.append(call) != nil { return }
        guard isBatching, let request = call.hostRequest else { return effects.append(.ask(call)) }
        guard call.request.isClaim else { return pending.add(call, as: request) }
        // In a resize, its answer takes seconds. No beat may wait for that.
        var claim = NodeExchange()
        (claim.peer, claim.message.isGreeting) = (peer, greets)
        claim.add(call, as: request)
        effects.append(.exchange(claim))
    }

    mutating func take() -> [Host.Effect] {
        serial += 1
        (pending.message.run, pending.message.serial) = (run, serial)
        // Its own node would notice the silence later, and overwrite the word of the cluster's next host.
        // If the other node is out of reach too, its own still has to know what runs here.
        let states: [HostedCluster.State] = hasHadMandate ? [.lost, .alone, .aloneAndDown, .up] : [.lost]
        if peer != nil, pending.message.clusters.contains(where: { states.contains($0.state) }) {
            var own = NodeExchange()
            (own.message.run, own.message.serial) = (run, serial)
            for var cluster in pending.message.clusters where states.contains(cluster.state) {
                if cluster.state == .up { cluster.state = .upElsewhere }
                own.message.clusters.append(cluster)
            }
            effects.append(.exchange(own))
        }
        if exchange(&wantsFacts, with: false) || !pending.calls.isEmpty || !pending.message.clusters.isEmpty
            || !pending.message.turnsBegun.isEmpty
        {
            pending.peer = peer
            effects.append(.exchange(exchange(&pending, with: NodeExchange())))
        }
        return exchange(&effects, with: [])
    }
}
