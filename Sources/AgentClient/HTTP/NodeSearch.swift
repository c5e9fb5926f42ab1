package import AgentSettings
package import GossipRuntime

/// Finds the node that the settings name, or else the one on this host.
package enum NodeSearch {
    package static func client(
        _ reader: SettingsReader, _ environment: [String: String]
    ) throws(Failure) -> NodeClient {
        let asked = try reader.node(.http)
        // ROLLCALL_HTTP also tells the node where to bind, and that may be a wildcard address.
        let endpoint = asked?.endpoint.onThisHost
        let access = try AccessSettings(reader)
        let token = access.viewerTokens.first
        var client =
            localAccess(at: endpoint, reader, environment).map { NodeClient($0, at: endpoint, token: token) }
            ?? NodeClient(
                endpoint: endpoint ?? .default(of: .http),
                token: token ?? access.readTokens.first,
                security: asked?.isSecure ?? false ? .checked : .none)
        client.verbatimTokens = reader.verbatimTokens
        return client
    }

    /// - Returns: nil if there is no such node on this host, or this user may not read its state directory.
    package static func localAccess(
        at endpoint: Endpoint?, _ reader: SettingsReader, _ environment: [String: String]
    ) -> LocalAccess? {
        stateDirectories(reader, environment).flatMap(LocalAccess.all)
            .first { endpoint.map($0.isAnswered) ?? true }
    }

    /// Where the node on this host may keep its state: the directory that is set, else those of the package, of this user
    /// and of this user's service.
    private static func stateDirectories(_ reader: SettingsReader, _ environment: [String: String])
        -> [String]
    {
        let named = reader[.stateDir]?.text
        let usual = named ?? RunSettings.Host.current(environment: environment).stateDirectory
        let besideArgus = ArgusSettings(reader).stateDirectory(otherwise: usual)
        let installed = environment["HOME"].flatMap { ServiceNote(home: $0).stateDirectory }
        return ([besideArgus] + (named == nil ? ["/var/lib/rollcall", usual, installed] : [usual]))
            .compactMap(\.self)
    }
}
