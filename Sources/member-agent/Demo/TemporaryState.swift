import FoundationEssentials
import GossipRuntime

/// The temporary directory for the state of the demo.
struct TemporaryState {
    let path: String

    init() throws(Failure) {
        path = FileManager.default.temporaryDirectory.path + "/rollcall-demo-" + UUID().uuidString
        do {
            try FileAccess.makeDirectory(path)
        } catch {
            throw .failed("Cannot create the directory \(path): \(error).")
        }
    }

    func remove() { try? FileManager.default.removeItem(atPath: path) }
}
