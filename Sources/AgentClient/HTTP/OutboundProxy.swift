import AgentSettings
import AsyncHTTPClient
import Console
import FoundationEssentials
import GossipCore
import GossipRuntime
import NIOCore

/// Chooses the proxy for an `https://` request by `HTTPS_PROXY` and `NO_PROXY`. As in curl, the lower-case names go first.
struct OutboundProxy {
    private let address: String?
    private let exceptions: [Substring]

    init(_ environment: [String: String]) {
        func value(_ name: String) -> String? {
            [name.lowercased(), name].compactMap { environment[$0]?.trimming(while: \.isWhitespace) }.first {
                !$0.isEmpty
            }
        }
        address = value("HTTPS_PROXY")
        exceptions = (value("NO_PROXY") ?? "").lowercased().split { $0 == "," || $0.isWhitespace }
    }

    func proxy(for target: WebAddress) throws(WebClient.Trouble) -> HTTPClient.Configuration.Proxy? {
        guard let address, target.isSecure, !target.isLoopback,
            !exceptions.contains(where: { Self.matches($0, target) })
        else { return nil }
        guard
            let (proxy, login) = WebAddress.withLogin(
                address.contains("://") ? address : "http://" + address), !proxy.isSecure
        else {
            throw WebClient.Trouble(
                description: "HTTPS_PROXY must have the form http://[USER:PASSWORD@]HOST:PORT")
        }
        return .server(
            host: proxy.host, port: proxy.port, authorization: login.map { .basic(credentials: $0.base64) })
    }

    /// - Parameter exception: `*`, a domain or an address with or without a port, or a range such as `10.0.0.0/8`.
    private static func matches(_ exception: Substring, _ target: WebAddress) -> Bool {
        let parts = exception.split(separator: "/")
        if parts.count == 2, let length = Int(parts[1]), let network = bits(String(parts[0])),
            let host = bits(target.host)
        {
            return (network ^ host).leadingZeroBitCount - (parts[0].contains(":") ? 0 : 96) >= length
        }
        let name = exception.drop { $0 == "*" || $0 == "." }.filter { $0 != "[" && $0 != "]" }
        let host = target.host.lowercased()
        return exception == "*"
            || [host, "\(host):\(target.port)"].contains { ("." + $0).hasSuffix("." + name) }
    }

    private static func bits(_ text: String) -> UInt128? {
        (try? SocketAddress(ipAddress: text, port: 0)).flatMap { Address($0) }.map {
            UInt128($0.high) << 64 | UInt128($0.low)
        }
    }
}
