import FoundationEssentials
import GossipCore
import GossipRuntime
import TestTraits
import Testing

@Suite(
    "A mesh on real sockets, beyond 65,536 keys", .realTime, .timeLimit(.minutes(20)),
    .enabled(if: ProcessInfo.processInfo.environment["ROLLCALL_LARGE_MESH"] != nil, "it takes minutes"))
struct LargeMeshTests {
    private let key = GroupKey.random()
    private let scratch = FileManager.default.temporaryDirectory.path + "/rollcall-" + UUID().uuidString

    private func join(_ name: String, _ seed: Mesh? = nil) async throws -> Mesh {
        try await Mesh.join(
            name: name, key: key, bind: "127.0.9.5:0", seeds: seed.map { ["\($0.address)"] } ?? [],
            stateDirectory: "\(scratch)/\(name)", timing: .local)
    }

    private func wait(at mesh: Mesh, for values: [String: [UInt8]]) async throws {
        while mesh.values != values || !mesh.isSynchronised { try await Task.sleep(for: .milliseconds(200)) }
    }

    @Test("Churn goes on while a member is away, and its return revives nothing")
    func churn() async throws {
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let home = try await join("home")
        let peer = try await join("peer", home)
        var away = try await join("away", home)
        for key in ["kept", "gone"] { try await away.set([1], for: key) }
        try await wait(at: home, for: away.values)
        await away.stop()
        let unread = home.events.makeAsyncIterator()
        try await home.removeValue(for: "gone")
        try await withThrowingDiscardingTaskGroup { group in
            for task in 0..<100 {
                group.addTask {
                    for number in 0..<1_400 {
                        try await home.set([1], for: "\(task)/\(number)")
                        try await home.removeValue(for: "\(task)/\(number)")
                    }
                }
            }
        }
        away = try await join("away", home)
        for mesh in [home, peer, away] { try await wait(at: mesh, for: ["kept": [1]]) }
        for mesh in [home, peer, away] { await mesh.stop() }
        for name in ["home", "peer", "away"] {
            #expect(try Data(contentsOf: URL(filePath: "\(scratch)/\(name)/state.sqlite")).count < 8 << 20)
        }
        var events: Set<Mesh.Event> = []
        while let event = await unread.next() { events.insert(event) }
        #expect(events.count <= 65_536)
        #expect(events.isSuperset(of: [.value(key: "kept", [1]), .value(key: "gone", nil)]))
    }
}
