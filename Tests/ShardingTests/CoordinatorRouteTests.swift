import GossipCore
import Testing

@testable import Sharding

@Suite("The way to the coordinator")
struct CoordinatorRouteTests {
    private let voters = (1...5).map { NodeID(high: 0, low: $0) }

    /// The nodes that a request of 3 s asks.
    private func targets(_ route: CoordinatorRoute, at second: Int) -> [NodeID?] {
        (0..<6).map { route.target(repetition: $0, turn: route.turn, voters, at: .zero + .seconds(second)) }
    }

    @Test("A node that happens to ask the coordinator first can confirm its permits there")
    func luckyGuess() {
        var route = CoordinatorRoute(turn: 0)
        route.onAnswer(from: voters[2], tried: nil, voters, at: .zero)
        #expect(route.presumedCoordinator == voters[2])
        route.know(voters[1])
        #expect(route.presumedCoordinator == voters[1])
    }

    @Test(
        "No detour begins unless the present coordinator has left the question unanswered",
        arguments: [nil, 2])
    func noDetour(tried: Int?) {
        var route = CoordinatorRoute(turn: 0)
        route.know(voters[0])
        route.onAnswer(from: voters[2], tried: tried.map { voters[$0] }, voters, at: .zero)
        #expect(targets(route, at: 1).starts(with: [voters[0], voters[2]]))
    }

    @Test("A detour moves on when its voter fails")
    func secondDetour() {
        var route = CoordinatorRoute(turn: 0)
        route.know(voters[0])
        route.onAnswer(from: voters[1], tried: voters[0], voters, at: .zero)
        route.onAnswer(from: voters[3], tried: nil, voters, at: .zero + .seconds(2))
        #expect(targets(route, at: 3)[0] == voters[3])
    }

    @Test(
        "Two requests try all voters, and the one that answered goes first", arguments: 1..<5,
        0..<4 as Range<UInt64>)
    func detour(bridge: Int, turn: UInt64) {
        var route = CoordinatorRoute(turn: turn)
        route.know(voters[0])
        route.onQuestion(at: .zero)
        let first = targets(route, at: 0)
        route.onTimeout(repetitions: 5, turn: route.turn)
        #expect(Set(first + targets(route, at: 3)) == Set(voters))

        route.onAnswer(from: voters[bridge], tried: voters[0], voters, at: .zero + .seconds(4))
        #expect(targets(route, at: 6)[0] == voters[bridge])
        #expect(targets(route, at: 15).starts(with: [voters[0], voters[bridge]]))
    }
}
