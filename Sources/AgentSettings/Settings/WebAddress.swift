import FoundationEssentials

/// An `http://` or `https://` URL of another service. Its path may be a secret, as in a Discord webhook, so it
/// prints only its origin.
package struct WebAddress: Hashable, Sendable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    package var isSecure: Bool
    /// A name or an IP address, without brackets.
    package var host: String
    package var port: Int
    /// The path and the query, percent-encoded. It is empty or begins with a slash.
    package var path: String

    /// - Returns: nil unless `text` is such a URL, without user, password or fragment.
    package init?(_ text: String) {
        guard text.utf8.allSatisfy({ (0x21...0x7E).contains($0) }), let parts = URLComponents(string: text),
            let scheme = parts.scheme?.lowercased(), scheme == "http" || scheme == "https",
            parts.user == nil, parts.password == nil, parts.fragment == nil,
            var host = parts.encodedHost, !host.isEmpty, !host.contains("%")
        else { return nil }
        if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
        isSecure = scheme == "https"
        port = parts.port ?? (isSecure ? 443 : 80)
        guard (1...65_535).contains(port) else { return nil }
        self.host = host
        var path = parts.percentEncodedPath
        if let query = parts.percentEncodedQuery { path += (path.isEmpty ? "/?" : "?") + query }
        self.path = path
    }

    /// Reads a URL that may have a `user:password@`.
    package static func withLogin(_ text: String) -> (address: WebAddress, login: Secret?)? {
        guard var parts = URLComponents(string: text) else { return nil }
        let login = parts.user.map { Secret("\($0):\(parts.password ?? "")") }
        (parts.user, parts.password) = (nil, nil)
        return parts.string.flatMap { WebAddress($0) }.map { ($0, login) }
    }

    private init(host: String, path: String) {
        isSecure = true
        self.host = host
        port = 443
        self.path = path
    }

    /// Discord's API, version 10.
    package static let discord = WebAddress(host: "discord.com", path: "/api/v10")

    /// The URL with more path at its end.
    /// - Parameter more: begins with a slash.
    package func appending(_ more: String) -> WebAddress {
        var address = self
        if address.path.hasSuffix("/") { address.path.removeLast() }
        address.path += more
        return address
    }

    /// The value of the header `Host` (RFC 9110, section 7.2).
    var authority: String {
        let name = host.contains(":") ? "[\(host)]" : host
        return port == (isSecure ? 443 : 80) ? name : "\(name):\(port)"
    }

    package var isLoopback: Bool { host == "localhost" || host == "::1" || host.hasPrefix("127.") }

    /// The origin.
    package var description: String { (isSecure ? "https://" : "http://") + authority }
    package var debugDescription: String { description }
    package var customMirror: Mirror { Mirror(self, children: []) }
}
