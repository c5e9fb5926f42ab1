import Testing

@testable import ShardRunner

@Suite("The last lines of a program")
struct OutputTailTests {
    private func text(_ lines: [String], masking secrets: [String] = []) -> String {
        let tail = OutputTail()
        for line in lines { tail.add(Array(line.utf8)) }
        return tail.text(masking: secrets)
    }

    @Test("Secrets are masked, also where they overlap, span lines, or meet the end of the shown part")
    func masking() {
        #expect(
            text(["a abcdefgh b", "first", "second."], masking: ["abcdef", "cdefgh", "first\nsecond", ""])
                == "a *** b\n***\n***.")
        #expect(
            text([String(repeating: "-", count: 397) + "abcdef"], masking: ["abcdef"]).hasSuffix("-***..."))
    }

    @Test("Colours are removed before secrets are masked, and other escapes stay")
    func colours() {
        #expect(text(["\u{1B}[31;1mERROR\u{1B}[0m abc\u{1B}[mdef"], masking: ["abcdef"]) == "ERROR ***")
        #expect(text(["\u{1B}[2J \u{1B}[31"]) == "\u{1B}[2J \u{1B}[31")
    }

    @Test("The newest ones are kept, within the bounds", arguments: [1, 100_000])
    func bounds(length: Int) {
        let kept = text(Array(repeating: String(repeating: "é", count: length), count: 100) + ["last"])
        #expect(kept.hasSuffix("\nlast") && kept.utf8.count <= 4_096)
        #expect(kept.split(separator: "\n").count <= 40)
    }
}
