import FoundationEssentials
import GossipCore
import GossipRuntime
import TestTraits
import Testing

@Suite("The state directory of a release's Mesh opens whole", .realTime, .timeLimit(.minutes(3)))
struct ReleasedMeshTests {
    private static let recordings =
        "/" + #filePath.split(separator: "/").dropLast(2).joined(separator: "/") + "/Releases/meshes"
    private static let values: [String: [UInt8]] = [
        "colour": Array("blue".utf8), "empty": [], "of the peer": [0, 255],
        String(repeating: "é", count: 128): Array(repeating: 7, count: 700),
    ]

    private let files = FileManager.default
    private let scratch = FileManager.default.temporaryDirectory.path + "/rollcall-" + UUID().uuidString

    /// A reopened member calls its former peer. No other test binds to this address.
    private func join(_ name: String, _ seed: Mesh? = nil, in directory: String? = nil) async throws -> Mesh {
        try await Mesh.join(
            name: name, key: #require(GroupKey(bytes: Array(1...32))), bind: "127.0.9.4:0",
            seeds: seed.map { ["\($0.address)"] } ?? [], stateDirectory: directory, timing: .local)
    }

    private func wait(at mesh: Mesh, for values: [String: [UInt8]]) async {
        for await _ in mesh.events where mesh.values == values { return }
        Issue.record("the events ended")
    }

    /// Writes a state directory, and the member's id into its file `id`.
    private func write(_ directory: String) async throws {
        let mesh = try await join("recorded", in: directory)
        let peer = try await join("peer", mesh)
        try await mesh.set("red".utf8, for: "colour")
        try await mesh.set([1], for: "removed")
        try await mesh.removeValue(for: "removed")
        for (key, value) in Self.values {
            try await (key == "of the peer" ? peer : mesh).set(value, for: key)
        }
        await wait(at: mesh, for: Self.values)
        await peer.leave()
        await mesh.stop()
        try Data("\(mesh.id)".utf8).write(to: URL(filePath: directory + "/id"))
    }

    /// The first start may migrate the directory. The second reads what the first wrote.
    private func checkOpensTwice(_ directory: String) async throws {
        let id = String(decoding: try Data(contentsOf: URL(filePath: directory + "/id")), as: UTF8.self)
        var values = Self.values
        for start: UInt8 in 1...2 {
            let mesh = try await join("recorded", in: directory)
            #expect("\(mesh.id)" == id)
            #expect(mesh.values == values)
            values["colour"] = [start]
            try await mesh.set([start], for: "colour")
            // A new member accepts the stored signatures.
            let newcomer = try await join("newcomer", mesh)
            await wait(at: newcomer, for: values)
            await newcomer.leave()
            await mesh.stop()
        }
    }

    @Test(arguments: ["0.4.0", "0.5.0", "0.6.0", "0.7.0"])
    func released(release: String) async throws {
        defer { try? files.removeItem(atPath: scratch) }
        try files.copyItem(atPath: "\(Self.recordings)/\(release)", toPath: scratch)
        // Git does not keep permissions.
        try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: scratch)
        for name in try files.contentsOfDirectory(atPath: scratch) {
            try files.setAttributes([.posixPermissions: 0o600], ofItemAtPath: "\(scratch)/\(name)")
        }
        try await checkOpensTwice(scratch)
    }

    /// With `ROLLCALL_RECORD=VERSION`, the directory is kept as that release's recording.
    @Test func current() async throws {
        defer { try? files.removeItem(atPath: scratch) }
        try await write(scratch)
        if let release = ProcessInfo.processInfo.environment["ROLLCALL_RECORD"] {
            try files.copyItem(atPath: scratch, toPath: "\(Self.recordings)/\(release)")
        }
        try await checkOpensTwice(scratch)
    }
}
