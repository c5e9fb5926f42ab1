import CRollcallSodium
import Console
import FoundationEssentials
import GossipCore
package import GossipRuntime

/// What the next host needs to join the mesh. People copy it from the terminal of one host to that of another.
package struct JoinCode: Codable, Equatable {
    /// Gossip addresses. The first one is the host that founds the voters.
    package var join: [String]
    package var groupKey: String
    package var token: String
    /// nil in a mesh that has only the one token.
    package var workerToken: String?
    package var readToken: String?
    package var discordWebhook: String?
    var webhookContent: String?
    var webhookURL: String?
    package var maxShards: Int?
    package var profile: String?
    package var failover: String?
    /// Release 0.5.0 neither writes nor reads it.
    package var withoutMajority: String?
    /// Of the mesh; nil if no node ran yet when the code was made.
    package var lineage: String?
    /// An `Invitation`; nil if the node that made the code was no voter.
    package var invitation: String?

    private static let checksumBytes = 4

    package init(
        join: [String], groupKey: String, token: String, maxShards: Int? = nil, profile: String? = nil,
        failover: String? = nil
    ) {
        self.join = join
        self.groupKey = groupKey
        self.token = token
        self.maxShards = maxShards
        self.profile = profile
        self.failover = failover
    }

    /// The secrets that all hosts have, by the setting that names their file.
    package var secrets: [Setting: String?] {
        [
            .groupKeyFile: groupKey, .tokenFile: token, .workerTokenFile: workerToken,
            .readTokenFile: readToken,
        ]
    }

    /// The other settings that all hosts have. A webhook is under the setting that names its file.
    package var shared: [Setting: String?] {
        [
            .maxShards: maxShards.map { String($0) }, .profile: profile, .failover: failover,
            .withoutMajority: withoutMajority,
            .discordWebhookFile: discordWebhook, .webhookContent: webhookContent, .webhookURLFile: webhookURL,
        ]
    }

    /// Base64 of a checksum and JSON.
    package func text() throws(Failure) -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        guard let json = try? encoder.encode(self) else { throw .failed("The join code cannot be written.") }
        return String(decoding: Base64.encode(Self.checksum(Array(json)) + json), as: UTF8.self)
    }

    package init(text: String) throws(Failure) {
        guard let bytes = Base64.decode(TypedText.value(text).utf8), bytes.count > Self.checksumBytes,
            Self.checksum(Array(bytes.dropFirst(Self.checksumBytes)))
                == Array(bytes.prefix(Self.checksumBytes)),
            let code = try? JSONDecoder().decode(
                JoinCode.self, from: Data(bytes.dropFirst(Self.checksumBytes)))
        else {
            throw .failed(
                "This is no join code, or a part of it is missing. Copy the whole line that `init` printed."
            )
        }
        self = code
    }

    /// Fails if this host's node joined another mesh than the code names. An attacker with the group key can start one, and
    /// draw new nodes into it.
    /// - Parameter joined: the lineage of the mesh that the node joined; nil if it does not know it yet.
    package func check(_ joined: String?) throws(Failure) {
        guard let lineage, let joined, joined != lineage else { return }
        throw .failed(
            """
            This node joined the mesh \(joined), but the code is for \(lineage). That is fine if you ran `recover-voters` \
            since then. Otherwise somebody else has your group key. Stop this node, and move its state directory \
            away. At a voter of your mesh, run `sudo member-agent rotate-key --without NAME` for each node that you do \
            not recognise. Then run `sudo member-agent init --join` here with a new code.
            """)
    }

    /// - Returns: nil if the code has none.
    package func usableInvitation() throws(Failure) -> Invitation? {
        guard let invitation else { return nil }
        guard let invitation = Base64.decode(invitation.utf8).flatMap({ Invitation(bytes: $0) }) else {
            throw .failed(
                "This join code is from another version of Rollcall. Use the same one on all hosts.")
        }
        return invitation
    }

    private static func checksum(_ bytes: [UInt8]) -> [UInt8] {
        var hash = [UInt8](repeating: 0, count: Int(crypto_generichash_BYTES))
        crypto_generichash(&hash, hash.count, bytes, UInt64(bytes.count), nil, 0)
        return Array(hash.prefix(checksumBytes))
    }
}
