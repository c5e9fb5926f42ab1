import FoundationEssentials
import GossipRuntime
import Logging
import NIOPosix
import Operations

/// Keeps the checkpoint of the running action in the state directory.
struct ActionFile {
    /// A restart of 32,768 shards needs 4 MB.
    private static let bytesMax = 16 << 20

    private let path: String
    private let disk: NIOThreadPool
    private let log: Logger
    private(set) var checkpoint: ActionCheckpoint?

    /// Reads what the node's former run has left.
    init(directory: String, disk: NIOThreadPool, log: Logger) {
        (path, self.disk, self.log) = (directory + "/action.json", disk, log)
        guard FileAccess.exists(path) else { return }
        do {
            let bytes = try FileAccess.read(path, bytesMax: Self.bytesMax)
            checkpoint = try JSONDecoder().decode(ActionCheckpoint.self, from: Data(bytes))
        } catch {
            log.warning(
                "cannot read the interrupted action; repeat its command", metadata: ["file": "\(path)"])
            try? FileManager.default.removeItem(atPath: path)
        }
    }

    mutating func keep(_ new: ActionCheckpoint?) {
        guard new != checkpoint else { return }
        checkpoint = new
        disk.submit { [path, log] _ in
            do {
                if let new {
                    try FileAccess.writeSecret(Array(JSONEncoder().encode(new)), to: path)
                } else if FileAccess.exists(path) {
                    try FileManager.default.removeItem(atPath: path)
                }
            } catch {
                log.warning("cannot save the progress of the action", metadata: ["reason": "\(error)"])
            }
        }
    }
}
