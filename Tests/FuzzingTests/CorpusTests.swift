import Foundation
import Fuzzing
import NIOPosix
import TestTraits
import Testing

/// `scripts/fuzz` found these inputs. A crash ends all tests; CONTRIBUTING.md says how to find its input.
@Suite("No input of the fuzzer crashes a node", .slow)
struct CorpusTests {
    @Test("Inputs that reached new code", arguments: FuzzTarget.allCases)
    func corpus(_ target: FuzzTarget) async throws {
        let folder = (Bundle.module.resourceURL ?? Bundle.module.bundleURL).appending(path: "Corpus")
        let text = try String(contentsOf: folder.appending(path: "\(target.rawValue).txt"), encoding: .utf8)
        let inputs = try text.split(separator: "\n").map {
            Array(try #require(Data(base64Encoded: String($0))))
        }
        #expect(!inputs.isEmpty)
        try await run(inputs, target)
    }

    @Test("Valid inputs", arguments: FuzzTarget.allCases)
    func seeds(_ target: FuzzTarget) async throws {
        try await run(target.seeds, target)
    }

    /// Uses a thread of its own, because a target may block.
    private func run(_ inputs: [[UInt8]], _ target: FuzzTarget) async throws {
        try await NIOThreadPool.singleton.runIfActive { for input in inputs { target.run(input) } }
    }
}
