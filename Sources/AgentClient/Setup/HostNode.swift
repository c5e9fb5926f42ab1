package import AgentSettings
package import GossipCore
package import GossipRuntime

/// The running node of this host, as `init` sees it.
package struct HostNode {
    private let client: NodeClient
    private let key: SigningKey
    /// Whether the node is in the voter set. Unlike `is_voter` of its status, this stays true while the set
    /// changes, when even a voter that remains stops voting for a moment.
    private let isVoter: Bool
    private let isAlone: Bool
    /// Whether only admitted nodes can become voters.
    package private(set) var isClosed: Bool
    /// Of the mesh that the node belongs to.
    package let lineage: Lineage
    /// The gossip addresses of all living nodes, those of voters first.
    package let addresses: [String]
    /// Whether the mesh gives out shards, as of `lookForShards`. After `start`, no setting says so.
    package private(set) var hasShards = false

    /// - Returns: nil if no node runs, if it belongs to no mesh yet, or if this user may not read its state directory.
    package init?(of setup: HostSetup) async {
        guard let stateDirectory = try? setup.stateDirectory(), let access = LocalAccess(in: stateDirectory),
            let key = try? NodeKey.read(path: "\(stateDirectory)/node.key")
        else { return nil }
        client = NodeClient(access)
        guard let response = try? await client.get("/v1/status"),
            let status = try? NodeClient.decode(StatusAnswer.self, from: response),
            let lineage = status.lineage.flatMap({ Lineage($0) }),
            let list = try? await client.get("/v1/members"),
            let members = try? NodeClient.decode([MemberAnswer].self, from: list)
        else { return nil }
        let living = members.filter { $0.state == "alive" }
        addresses = (living.filter { $0.voter ?? false } + living.filter { !($0.voter ?? false) }).map(
            \.address)
        let id = key.signingKey.id.description
        isVoter = living.contains { $0.nodeId == id && $0.voter == true } || status.isVoter == true
        isClosed = status.isClosed ?? false
        isAlone = status.members.values.reduce(0, +) == 1
        // A node that has just founded the mesh votes a moment later.
        if isAlone, status.isVoter != true { return nil }
        self.key = key.signingKey
        self.lineage = lineage
    }

    /// - Returns: nil if no node runs, or if this user may not read its state directory.
    package static func status(of setup: HostSetup) async -> StatusAnswer? {
        guard let stateDirectory = try? setup.stateDirectory(), let access = LocalAccess(in: stateDirectory),
            let response = try? await NodeClient(access).get("/v1/status")
        else { return nil }
        return try? NodeClient.decode(StatusAnswer.self, from: response)
    }

    /// Whether a node answers at the address in the configuration, whatever its state directory is.
    package static func answers(at setup: HostSetup) async -> Bool {
        guard let settings = try? setup.settings(),
            let (http, _) = Endpoint.ofNode(settings[.http] ?? Setting.http.defaultText)
        else { return false }
        let client = NodeClient(
            endpoint: http.onThisHost, token: nil,
            security: settings[.tlsCertificateFile] == nil ? .none : .ownHost)
        return (try? await client.get("/healthz", allowing: [503])) != nil
    }

    /// Waits up to 20 s for the node to belong to a mesh.
    /// - Parameter withOthers: whether it has to know another living node too.
    package static func wait(for setup: HostSetup, withOthers: Bool = false) async -> HostNode? {
        for _ in 0..<20 {
            if let node = await HostNode(of: setup), node.hasOthers || !withOthers { return node }
            try? await Task.sleep(for: .seconds(1))
        }
        return await HostNode(of: setup)
    }

    package mutating func lookForShards() async {
        guard let answer = try? await client.get("/v1/overview") else { return }
        hasShards =
            (try? NodeClient.decode(OverviewAnswer.self, from: answer))?.pools?.first?.totalShards != nil
    }

    package var hasOthers: Bool { addresses.count > 1 }

    /// Lets further hosts become voters; nil if this node is none.
    package var invitation: Invitation? { isVoter ? Invitation(by: key, in: lineage) : nil }

    /// From now on only nodes that are admitted can become voters, if this one is still alone.
    package mutating func closeMesh() async throws(Failure) {
        guard isAlone, !isClosed else { return }
        try await ask("/v1/admit")
        isClosed = true
    }

    /// Lets this node become a voter.
    package func accept(_ invitation: Invitation) async throws(Failure) {
        let proof = invitation.admit(key.id, in: lineage).flatMap { [$0 >> 4, $0 & 15] }
            .map { String($0, radix: 16) }.joined()
        try await ask("/v1/admit?proof=\(proof)")
    }

    private func ask(_ path: String) async throws(Failure) {
        // The node may not have heard of the newest voters yet.
        for _ in 1..<10 {
            if try await client.post(path, allowing: [409]).status != 409 { return }
            try? await Task.sleep(for: .seconds(1))
        }
        _ = try await client.change(path)
    }
}
