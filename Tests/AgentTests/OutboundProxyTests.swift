import AsyncHTTPClient
import Testing

@testable import AgentClient
@testable import AgentSettings
@testable import member_agent

@Suite("The proxy for outgoing requests")
struct OutboundProxyTests {
    @Test(
        "NO_PROXY names domains, ports and ranges",
        arguments: [
            ("", "https://discord.com", true), ("*", "https://discord.com", false),
            ("a, Discord.com", "https://x.discord.com", false),
            ("cord.com", "https://discord.com", true), (".svc", "https://a.svc:9", false),
            ("*.svc", "https://a.svc", false),
            ("a:9", "https://a:9", false), ("a:9", "https://a", true),
            ("10.0.0.0/8", "https://10.9.9.9", false),
            ("10.0.0.0/8", "https://11.0.0.1", true), ("fd00::/8", "https://[fd00::1]", false),
            ("[fd00::1]", "https://[fd00::1]", false),
            ("", "https://localhost", false), ("", "http://prometheus:9090", false),
        ])
    func exceptions(list: String, url: String, isProxied: Bool) throws {
        let proxy = try OutboundProxy(["HTTPS_PROXY": "proxy:3128\r", "no_proxy": list]).proxy(
            for: #require(WebAddress(url)))
        #expect(proxy?.port == (isProxied ? 3_128 : nil))
    }

    @Test("A proxy that cannot be used is named without its password")
    func unusable() {
        let error = #expect(throws: WebClient.Trouble.self) {
            try OutboundProxy(["HTTPS_PROXY": "socks5://a:hush@b"]).proxy(for: .discord)
        }
        #expect(error?.description == "HTTPS_PROXY must have the form http://[USER:PASSWORD@]HOST:PORT")
    }
}
