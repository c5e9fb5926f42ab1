import GossipCore
import Testing

@testable import AgentSettings
@testable import GossipRuntime
@testable import member_agent

@Suite("The address that a node advertises")
struct AddressChoiceTests {
    private static func ip(_ host: String) -> Address {
        Resolver.literal(Endpoint(host: host, port: 9_189)) ?? .everyInterface
    }

    private let mesh = ip("10.0.0.1")
    private let uplink = ip("192.168.0.1")
    private let six = ip("fd00::1")

    /// A host with a private network, a default route elsewhere, and IPv6.
    private func host(bound: String = "::", advertise: String? = nil) -> AddressChoice {
        AddressChoice(
            bound: Self.ip(bound), advertise: advertise.flatMap { Endpoint($0) },
            source: { $0.isLoopback ? $0 : $0.ipv4 == nil ? six : $0.ip.hasPrefix("10.") ? mesh : uplink },
            interfaces: { [Self.ip("127.0.0.1"), Self.ip("fe80::1"), mesh, uplink, six] })
    }

    @Test("The route to the seeds wins over that to members, and that over the default route")
    func order() {
        #expect(host().choose() == uplink)
        #expect(host().choose(current: uplink, members: [Self.ip("10.0.0.2")]) == mesh)
        #expect(
            host().choose(current: uplink, seeds: [Self.ip("10.0.0.2")], members: [Self.ip("192.168.9.9")])
                == mesh)
        #expect(host().choose(current: uplink, seeds: [uplink, Self.ip("10.0.0.2")]) == mesh)
        var isolated = host()
        isolated.source = { _ in nil }
        #expect(isolated.choose() == mesh)
    }

    @Test("IPv4 is preferred, but an address that works stays")
    func families() {
        let both = [Self.ip("fd00::2"), Self.ip("10.0.0.2")]
        #expect(host().choose(seeds: both) == mesh)
        #expect(host().choose(current: six, seeds: both) == six)
        #expect(host().choose(seeds: [both[0]]) == six)
        #expect(host(bound: "0.0.0.0").choose(seeds: [both[0]]) == uplink)
        #expect(host(bound: "fd00::1", advertise: "own:9189").choose(named: [mesh, six]) == six)
    }

    @Test("A name that resolves to loopback is ignored, unlike a loopback address")
    func loopback() {
        let debian = Self.ip("127.0.1.1")
        #expect(
            host(advertise: "own:9189").choose(named: [debian], seeds: [debian, Self.ip("10.0.0.2")]) == mesh)
        #expect(host(advertise: "127.0.1.1:9189").choose(named: [debian]) == debian)
    }

    @Test("init refuses an address that no other host can use", arguments: ["0.0.0.0", "::", "fe80::1"])
    func useless(address: String) {
        #expect(throws: Failure.self) { try HostAddress(address, found: mesh, port: 9_189) }
    }
}
