/// A host and a port: `10.0.0.1:9189`, `node-1.example:9189`, `[::1]:9189`.
struct Endpoint: Hashable, Sendable, CustomStringConvertible {
    /// A name or an IP address, without brackets.
    var host: String
    var port: UInt16

    init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    /// - Returns: nil unless `text` is HOST:PORT with a port of 0 to 65535; an IPv6 address needs brackets.
    init?(_ text: some StringProtocol) {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let digits = text[text.index(after: colon)...]
        guard !digits.isEmpty, digits.utf8.allSatisfy({ (48...57).contains($0) }), let port = UInt16(digits)
        else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") {
            host = host.dropFirst().dropLast()
            guard host.contains(":") else { return nil }
        } else if host.contains(":") || host.contains("[") || host.contains("]") {
            return nil
        }
        guard !host.isEmpty, !host.contains(where: \.isWhitespace) else { return nil }
        self.init(host: String(host), port: port)
    }

    /// Reads where a command finds a node: HOST:PORT, or a URL without a path.
    static func ofNode(_ text: some StringProtocol) -> (endpoint: Endpoint, isSecure: Bool)? {
        var rest = TypedText.value(String(text))[...]
        let scheme = ["http://", "https://"].first { rest.lowercased().hasPrefix($0) }
        let isSecure = scheme == "https://"
        rest = rest.dropFirst(scheme?.count ?? 0)
        while rest.last == "/" { rest.removeLast() }
        guard !rest.contains("/") else { return nil }
        let endpoint = Endpoint(rest) ?? (scheme == nil ? nil : Endpoint("\(rest):\(isSecure ? 443 : 80)"))
        return endpoint.map { ($0, isSecure) }
    }

    var isLoopback: Bool { host == "localhost" || host == "::1" || host.hasPrefix("127.") }

    /// The address at which this host reaches a server that binds to this one. A wildcard becomes a loopback address.
    var onThisHost: Endpoint {
        switch host {
        case "0.0.0.0": Endpoint(host: "127.0.0.1", port: port)
        case "::": Endpoint(host: "::1", port: port)
        default: self
        }
    }

    var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
