package import GossipCore
package import GossipRuntime
package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A file that says that this host has shared a mesh with others, and has some of their addresses. It is outside the state
/// directory, because it is for the start after that is lost (docs/start/install.md).
package struct MeshNote: Sendable {
    /// Beside the state directory, else beside the configuration: in a container, the node can write only to its volumes.
    package let directories: [String]

    /// As many as there can be voters.
    private static let peersMax = 5

    init(stateDirectory: String, configuration: String?) {
        let besideConfiguration = configuration.map { $0.hasSuffix(".json") ? String($0.dropLast(5)) : $0 }
        directories = [stateDirectory, besideConfiguration].compactMap { $0.map { $0 + ".mesh" } }
    }

    private var paths: [String] { directories.map { $0 + "/peers" } }

    /// The notes that exist. Those of other users do not count, as they may be in a shared directory such as /tmp.
    var files: [String] {
        paths.filter { FileAccess.owners($0).map { [0, geteuid()].contains($0.link) } ?? false }
    }

    package var peers: [Endpoint] {
        files.flatMap { (try? FileAccess.read($0)) ?? [] }.split(separator: UInt8(ascii: "\n"))
            .compactMap { Endpoint(String(decoding: $0, as: UTF8.self)) }
    }

    /// Writes the note to the first place that takes it.
    package func write(_ peers: [Address]) throws(Errno) {
        var failure: Errno?
        for (directory, path) in zip(directories, paths) {
            do {
                try FileAccess.makeDirectory(directory)
                return try FileAccess.writeSecret(Array(peers.map { "\($0)\n" }.joined().utf8), to: path)
            } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    package func remove() throws(Failure) {
        for path in paths where FileAccess.exists(path) && unlink(path) != 0 {
            throw .failed("Cannot remove \(path): \(Errno.last). Run this as root.")
        }
    }

    /// The addresses for the note: those of voters, or of other living members while this node is the only voter.
    package static func peers(of own: NodeID, among members: some Sequence<MemberRecord>, voters: [NodeID])
        -> [Address]
    {
        guard !voters.isEmpty else { return [] }
        let others = members.filter { $0.id != own && $0.state <= .suspect }
        let voting = others.filter { voters.contains($0.id) }
        return Array((voting.isEmpty ? others : voting).map(\.gossip).sorted().prefix(peersMax))
    }
}
