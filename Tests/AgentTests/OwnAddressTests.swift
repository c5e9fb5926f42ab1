import GossipCore
import Testing

@testable import member_agent
@testable import GossipRuntime

@Suite("The first host of --join")
struct OwnAddressTests {
    private func address(_ text: String) throws -> Address {
        let endpoint = try #require(Endpoint(text))
        return try #require(try Resolver.addresses(of: endpoint).first)
    }

    private func own(_ bound: String, advertised: String, interfaces: [String] = []) throws -> OwnAddress {
        let found = try interfaces.map { try address($0 + ":0") }
        return OwnAddress(
            bound: try address(bound), advertised: try address(advertised), interfaces: { found })
    }

    @Test(
        "A node that binds every interface has all addresses of its host, with its port",
        arguments: [
            ("10.0.0.1:9189", true), ("192.168.0.1:9189", true), ("127.0.1.1:9189", true),
            ("10.0.0.1:9190", false), ("10.0.0.2:9189", false),
        ])
    func wildcard(seed: String, isOwn: Bool) throws {
        let own = try own(
            "0.0.0.0:9189", advertised: "10.0.0.1:9189", interfaces: ["127.0.0.1", "10.0.0.1", "192.168.0.1"])
        #expect(own.leads([try address(seed)]) == isOwn)
    }

    @Test("Behind NAT, the advertised address counts")
    func advertised() throws {
        let own = try own("0.0.0.0:9189", advertised: "203.0.113.7:19189")
        #expect(own.leads([try address("203.0.113.7:19189")]))
        #expect(!own.leads([try address("203.0.113.7:9189")]))
    }

    @Test("Nodes on several loopback addresses of one host, with the same port, are different nodes")
    func loopback() throws {
        let own = try own("127.0.0.2:9189", advertised: "127.0.0.2:9189", interfaces: ["127.0.0.1"])
        #expect(own.leads([try address("127.0.0.2:9189")]))
        #expect(!own.leads([try address("127.0.0.1:9189")]))
    }

    @Test("If the name has several addresses, only the node with the lowest one is the first")
    func lowest() throws {
        let all = try ["10.0.0.3:9189", "10.0.0.1:9189", "10.0.0.2:9189"].map(address)
        let first = try all.filter { try own("\($0)", advertised: "\($0)").leads(all) }
        #expect(first == [try address("10.0.0.1:9189")])
        #expect(try !own("10.0.0.1:9189", advertised: "10.0.0.1:9189").leads([]))
    }

    @Test("The addresses of this host include the loopback")
    func interfaces() throws {
        #expect(Resolver.interfaceAddresses().contains(try address("127.0.0.1:0")))
    }
}
