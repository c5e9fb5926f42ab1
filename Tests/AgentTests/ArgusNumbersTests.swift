import Testing

@testable import GossipRuntime
@testable import Integrations
@testable import Membership
@testable import member_agent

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

    @Test("High numbers take few requests")
    func highNumbers() throws {
        let numbers = try numbers(#"{"counters": {"eu": 2600}, "entries": [\#(cluster("a", "eu", 2_501))]}"#)
        let slots = numbers.slots.map { "\($0.unused?.text ?? "") \($0.number) \($0.identity ?? "-")" }
        #expect(
            slots == ["1-999 1000 -", "1001-1999 2000 -", "2001-2499 2500 -", " 2501 a", "2502-2599 2600 -"])
        #expect(numbers.count == 2_600)
    }

    @Test("Beyond the limit, the refusal names the fleet and its number")
    func tooHigh() throws {
        func file(_ number: Int) -> String {
            #"{"counters": {}, "entries": [\#(cluster("a", "eu", number))]}"#
        }
        #expect(try numbers(file(50_001)).count == 50_001)
        let failure = #expect(throws: Failure.self) { try numbers(file(50_002)) }
        #expect(failure.map { "\($0)" }?.contains("eu go up to 50002") == true)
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
