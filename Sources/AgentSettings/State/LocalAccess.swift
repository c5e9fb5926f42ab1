import FoundationEssentials
package import GossipRuntime
package import SystemPackage

/// How commands on this host reach the running node: its HTTP address, and a token for them.
///
/// The node writes both into its state directory, where only its own user and root can read them. It makes a new token at
/// each start. So the operator's tokens are not copied, and changing them concerns no command on this host.
package struct LocalAccess: Equatable {
    /// With a loopback address if the node binds all interfaces.
    package let http: Endpoint
    /// Whether the node has HTTPS.
    package let isSecure: Bool
    package let token: String

    /// Makes a token.
    package init(http: Endpoint, isSecure: Bool = false) {
        self.http = http.onThisHost
        self.isSecure = isSecure
        token = String(decoding: Base64.encode(SecureRandom.bytes(32)), as: UTF8.self)
    }

    /// Reads what a node has written.
    /// - Returns: nil if there is nothing, or this user may not read it.
    package init?(in directory: String) {
        guard let content = try? FileAccess.read(Self.path(in: directory)) else { return nil }
        let lines = String(decoding: content, as: UTF8.self).split(separator: "\n")
        guard lines.count == 2, let (http, isSecure) = Endpoint.ofNode(lines[0]) else { return nil }
        self.http = http
        self.isSecure = isSecure
        token = String(lines[1])
    }

    /// Those of all bots that `start` runs with a state directory: at the usual port first, and then the newest.
    package static func all(under base: String) -> [LocalAccess] {
        let found = StartedState.directories(under: base).compactMap { directory in
            LocalAccess(in: directory).map { (access: $0, path: path(in: directory)) }
        }
        func rank(_ it: (access: LocalAccess, path: String)) -> (Int, Date) {
            let written =
                (try? FileManager.default.attributesOfItem(atPath: it.path))?[.modificationDate] as? Date
            return (it.access.http.port == Endpoint.default(of: .http).port ? 1 : 0, written ?? .distantPast)
        }
        return found.sorted { rank($0) > rank($1) }.map(\.access)
    }

    package func write(in directory: StateDirectory) throws(Errno) {
        try FileAccess.writeSecret(
            Array("\(isSecure ? "https://" : "")\(http)\n\(token)\n".utf8), to: Self.path(in: directory.path))
    }

    /// Whether a request to `endpoint` goes to this node. The token is for no other.
    package func isAnswered(at endpoint: Endpoint) -> Bool {
        endpoint == http || endpoint.port == http.port && endpoint.isLoopback
    }

    package static func path(in directory: String) -> String { directory + "/client" }
}
