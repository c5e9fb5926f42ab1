import Console
package import GossipRuntime

extension Endpoint {
    package static func `default`(of setting: Setting) -> Endpoint {
        guard let endpoint = Endpoint(setting.defaultText) else {
            preconditionFailure("\(setting.key) has no default address")
        }
        return endpoint
    }

    /// Reads where a command finds a node: HOST:PORT, or a URL without a path.
    package static func ofNode(_ text: some StringProtocol) -> (endpoint: Endpoint, isSecure: Bool)? {
        var rest = TypedText.value(String(text))[...]
        let scheme = ["http://", "https://"].first { rest.lowercased().hasPrefix($0) }
        let isSecure = scheme == "https://"
        rest = rest.dropFirst(scheme?.count ?? 0)
        while rest.last == "/" { rest.removeLast() }
        guard !rest.contains("/") else { return nil }
        let endpoint = Endpoint(rest) ?? (scheme == nil ? nil : Endpoint("\(rest):\(isSecure ? 443 : 80)"))
        return endpoint.map { ($0, isSecure) }
    }
}
