import Foundation
import TestTraits
import Testing

/// Checks INV-14 across processes. Each process hashes sets and dictionaries with its own seed. If code depends on
/// their order, only a comparison of two processes shows it.
@Suite("Two processes", .slow, .enabled(if: simulate != nil, "there is no simulate beside the tests"))
struct TwoProcessesTests {
    @Test(
        "One seed gives the same trace in two processes, to the byte",
        arguments: ["--seed", "--voting --seed"])
    func trace(mode: String) throws {
        let traces = try (1...2).map { run in
            let file = FileManager.default.temporaryDirectory.appending(
                path: "trace-\(UUID().uuidString)-\(run)")
            defer { try? FileManager.default.removeItem(at: file) }
            let process = Process()
            process.executableURL = simulate
            process.arguments = mode.split(separator: " ").map(String.init) + ["41", "--trace", file.path]
            process.standardOutput = FileHandle.nullDevice
            try process.run()
            process.waitUntilExit()
            #expect(process.terminationStatus == 0)
            return try Data(contentsOf: file)
        }
        #expect(traces[0].count > 10_000)
        #expect(traces[0] == traces[1])
    }
}

/// The executable `simulate`. It is beside the bundle of the tests, whose path is an argument of this process.
private let simulate: URL? = CommandLine.arguments.lazy
    .map { URL(filePath: $0).pathComponents.prefix { !$0.hasSuffix(".xctest") } }
    .map { URL(filePath: $0.joined(separator: "/")).appending(path: "simulate") }
    .first { FileManager.default.isExecutableFile(atPath: $0.path) }
