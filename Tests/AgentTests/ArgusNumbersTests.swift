import Testing

@testable import member_agent
@testable import GossipRuntime

@Suite("Numbers of an Argus control plane")
struct ArgusNumbersTests {
    private func numbers(_ text: String) throws(Failure) -> ArgusNumbers {
        try ArgusNumbers(Array(text.utf8))
    }

    private func cluster(_ identity: String, _ fleet: String, _ number: Int) -> String {
        #"{"identity": "\#(identity)", "fleet": "\#(fleet)", "number": \#(number), "status": "up"}"#
    }

    @Test("The state file also tells which numbers were used up")
    func stateFile() throws {
        let entries = [cluster("c", "asia", 3), cluster("a", "asia", 1), cluster("b", "us", 1)]
        let file =
            #"{"version": 1, "counters": {"asia": 4, "eu": 1}, "entries": [\#(entries.joined(separator: ","))]}"#
        let slots = try numbers(file).slots.map { "\($0.fleet) \($0.number) \($0.identity ?? "-")" }
        #expect(slots == ["asia 1 a", "asia 2 -", "asia 3 c", "asia 4 -", "eu 1 -", "us 1 b"])
    }

    @Test("The view will do, too")
    func view() throws {
        let file = #"{"fleets": [{"name": "asia", "clusters": [\#(cluster("a", "asia", 2))]}]}"#
        #expect(try numbers(file).slots.map(\.identity) == [nil, "a"])
    }

    @Test("Of two clusters with one number, one gets a new one")
    func moved() throws {
        let entries = [cluster("a", "asia", 1), cluster("b", "asia", 1)]
        let numbers = try numbers(#"{"counters": {}, "entries": [\#(entries.joined(separator: ","))]}"#)
        #expect(numbers.slots.map(\.identity) == ["a"])
        #expect(numbers.homeless == ["b"])
    }

    @Test(
        "Other files, and too many numbers, are refused",
        arguments: [
            "", "[]", #"{"fleets": 3}"#, #"{"counters": {"a": 1, "b": 9223372036854775807}, "entries": []}"#,
        ])
    func refused(file: String) {
        #expect(throws: Failure.self) { try numbers(file) }
    }
}
