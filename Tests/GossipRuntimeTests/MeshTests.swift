import FoundationEssentials
import GossipCore
import GossipRuntime
import TestTraits
import Testing

@Suite("A mesh on real sockets", .realTime, .timeLimit(.minutes(3)))
struct MeshTests {
    private let key = GroupKey.random()

    private func join(_ name: String, _ seed: Mesh? = nil, in directory: String? = nil) async throws -> Mesh {
        try await Mesh.join(
            name: name, key: key, bind: "127.0.0.1:0", seeds: seed.map { ["\($0.address)"] } ?? [],
            stateDirectory: directory, timing: .local)
    }

    private func wait(at mesh: Mesh, until member: Mesh, is state: Mesh.Member.State) async {
        for await case .member(let found) in mesh.events where found.id == member.id && found.state == state {
            return
        }
        Issue.record("the events ended")
    }

    private func wait(at mesh: Mesh, for event: Mesh.Event) async {
        #expect(await mesh.events.contains(event))
    }

    private func withDirectory(_ body: (String) async throws -> Void) async throws {
        let path = FileManager.default.temporaryDirectory.path + "/rollcall-" + UUID().uuidString
        defer { try? FileManager.default.removeItem(atPath: path) }
        try await body(path)
    }

    @Test("Members share values and their removal, also with one that joins later")
    func sharing() async throws {
        let first = try await join("first")
        let second = try await join("second", first)
        let large = [UInt8](repeating: 7, count: Mesh.valueBytesMax)
        let long = String(repeating: "k", count: Mesh.keyBytesMax)
        try await first.set(large, for: long)
        try await first.set([], for: "empty")
        try await second.set([1], for: "gone")
        #expect(second.value(for: "gone") == [1])
        let events = first.events.makeAsyncIterator()
        while let event = await events.next(), event != .value(key: "gone", [1]) {}
        try await second.removeValue(for: "gone")
        while let event = await events.next(), event != .value(key: "gone", nil) {}

        let third = try await join("third", second)
        await wait(at: third, for: .value(key: long, large))
        await wait(at: third, for: .value(key: "empty", []))
        while !third.isSynchronised { try await Task.sleep(for: .milliseconds(20)) }
        #expect(third.values == [long: large, "empty": []])
        #expect(Set(third.members.map(\.name)) == ["first", "second", "third"])
        for mesh in [first, second, third] { await mesh.stop() }
    }

    @Test("A member that leaves has left, and one that stops is dead")
    func endings() async throws {
        let first = try await join("first")
        let (leaving, crashing) = (try await join("leaving", first), try await join("crashing", first))
        await wait(at: leaving, until: first, is: .alive)
        await wait(at: first, until: crashing, is: .alive)
        await leaving.leave()
        await crashing.stop()
        await wait(at: first, until: leaving, is: .left)
        await wait(at: first, until: crashing, is: .dead)
        await first.leave()
    }

    @Test("A member that leaves right after many writes hands them over first")
    func handOver() async throws {
        let staying = try await join("staying")
        var handovers = 0
        while handovers < 2 {
            try Task.checkCancellation()
            let leaving = try await join("leaving", staying)
            let round = UUID().uuidString
            await wait(at: leaving, until: staying, is: .alive)
            try await withThrowingDiscardingTaskGroup { group in
                for number in 0..<300 {
                    group.addTask { try await leaving.set([1], for: "\(round)/\(number)") }
                }
            }
            let began = ContinuousClock.now
            if await leaving.leave() {
                #expect(staying.values.keys.count { $0.hasPrefix(round) } == 300)
                handovers += 1
            } else {
                // It may give up on an overloaded machine, but only after its whole wait.
                #expect(began.duration(to: .now) >= .seconds(10))
            }
        }
        try await staying.set([], for: "alone")
        #expect(await !staying.leave())
    }

    @Test("A member on a copy of a running member's state directory stops, and says why")
    func copy() async throws {
        try await withDirectory { directory in
            let other = try await join("other")
            try await join("original", in: directory + "/a").stop()
            try FileManager.default.copyItem(atPath: directory + "/a", toPath: directory + "/b")
            let original = try await join("original", other, in: directory + "/a")
            await wait(at: other, until: original, is: .alive)
            let copy = try await join("copy", other, in: directory + "/b")
            for await _ in copy.events {}
            #expect(copy.failure?.description.contains("is a copy") == true && original.failure == nil)
            let error = await #expect(throws: MeshError.self) { try await copy.set([], for: "key") }
            #expect(error?.description == copy.failure?.description)
            for mesh in [original, other] { await mesh.stop() }
        }
    }

    @Test("After the end, writes fail, loops end, and ending again does nothing")
    func afterTheEnd() async throws {
        let mesh = try await join("alone")
        let reader = Task { await mesh.events.reduce(0) { count, _ in count + 1 } }
        await withTaskGroup { group in
            group.addTask { _ = await mesh.leave() }
            group.addTask { await mesh.stop() }
        }
        await mesh.leave()
        #expect(await reader.value >= 1)
        await #expect(throws: MeshError.self) { try await mesh.set([1], for: "late") }
    }

    @Test("A cancelled task leaves its loop over the events")
    func cancellation() async throws {
        let mesh = try await join("alone")
        let reader = Task { for await _ in mesh.events {} }
        reader.cancel()
        await reader.value
        #expect(mesh.members.map(\.state) == [.alive])
        await mesh.stop()
    }

    @Test("A slow reader gets the newest value of each key")
    func slowReader() async throws {
        let mesh = try await join("alone")
        let events = mesh.events.makeAsyncIterator()
        for number in UInt8(1)...5 { try await mesh.set([number], for: "counter") }
        await mesh.stop()
        _ = await events.next()
        #expect(await events.next() == .value(key: "counter", [5]))
        #expect(await events.next() == nil)
    }

    @Test("With a state directory a member comes back as itself, with its map, and needs no seed")
    func restart() async throws {
        try await withDirectory { directory in
            let other = try await join("other")
            var mesh = try await join("kept", other, in: directory)
            let id = mesh.id
            await wait(at: mesh, until: other, is: .alive)
            let error = await #expect(throws: MeshError.self) { try await join("twin", in: directory) }
            #expect(error?.description.contains("Another node uses") == true)
            for round in UInt8(1)...2 {
                try await mesh.set([round], for: "round")
                await mesh.stop()
                await wait(at: other, until: mesh, is: .dead)
                mesh = try await join("kept", in: directory)
                #expect(mesh.id == id && mesh.value(for: "round") == [round])
                await wait(at: other, until: mesh, is: .alive)
            }
            for mesh in [mesh, other] { await mesh.stop() }
        }
    }

    @Test(
        "Wrong arguments are named",
        arguments: [
            ("", "127.0.0.1:0", "127.0.0.1:1", "name must have"),
            ("a\n", "127.0.0.1:0", "127.0.0.1:1", "control character"),
            ("a", "127.0.0.1", "127.0.0.1:1", "bind: \"127.0.0.1\" is not host:port"),
            ("a", "127.0.0.1:0", "localhost", "seeds: \"localhost\" is not host:port"),
            ("a", "127.0.0.1:0", "localhost:0", "needs the port"),
        ])
    func wrongArguments(name: String, bind: String, seed: String, text: String) async {
        let error = await #expect(throws: MeshError.self) {
            try await Mesh.join(name: name, key: key, bind: bind, seeds: [seed])
        }
        #expect(error?.description.contains(text) == true)
    }

    @Test("A port in use and oversized writes are refused, and change nothing")
    func refusals() async throws {
        let mesh = try await join("first")
        try await withDirectory { directory in
            let error = await #expect(throws: MeshError.self) {
                try await Mesh.join(
                    name: "second", key: key, bind: "\(mesh.address)", stateDirectory: directory)
            }
            #expect(
                error?.description
                    == "Cannot bind \(mesh.address): Address already in use. Set bind to a free port of this host."
            )
            #expect(error?.errorDescription == error?.description)
            try await join("second", in: directory).stop()
        }
        await #expect(throws: MeshError.self) {
            try await mesh.set([UInt8](repeating: 0, count: Mesh.valueBytesMax + 1), for: "key")
        }
        await #expect(throws: MeshError.self) {
            try await mesh.set([], for: String(repeating: "k", count: Mesh.keyBytesMax + 1))
        }
        #expect(mesh.values.isEmpty)
        await mesh.stop()
    }

    @Test("A key survives as text, and printing does not reveal it")
    func keyText() throws {
        #expect(GroupKey(base64: " \(key.base64)\n")?.base64 == key.base64)
        #expect(GroupKey(base64: "c2hvcnQ=") == nil)
        var dumped = ""
        dump(key, to: &dumped)
        #expect(dumped.count < 30 && "\(key)".count < 30)
    }
}
