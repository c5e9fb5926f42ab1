import Testing

@testable import Membership
@testable import Operations

@Suite("The group keys of a mesh, and the steps of a rotation")
struct GroupKeyUseTests {
    /// What and what to do, for each problem.
    private func told(_ nodes: [(name: String, keys: [String]?)]) -> [String] {
        GroupKeyUse(nodes).problems.map { "\($0.what.plain): \($0.remedy.plain)" }
    }

    @Test("A single key is no problem")
    func calm() {
        #expect(told([("a", ["x"]), ("b", ["x"])]) == [])
        #expect(told([("a", nil), ("b", nil)]) == [])
    }

    @Test("Each state of a rotation is shown with the possible next steps")
    func rotation() {
        let start = "A rotation of the group key is in progress: "
        #expect(
            told([("a", ["x", "y"]), ("b", ["x"]), ("c", ["x"])]) == [
                start
                    + "Key y is not in use, and missing on b and c. To switch to it, add it there first. To drop it, "
                    + "remove it from a."
            ])
        #expect(
            told([("a", ["x", "y"]), ("b", ["x", "y"])]) == [
                start
                    + "All nodes have all keys, and encrypt with x. To switch to another key, put it first on one node "
                    + "after the other. To finish, remove the unused y."
            ])
        #expect(
            told([("a", ["y", "x"]), ("b", ["x", "y"]), ("c", ["y", "x"])]) == [
                start
                    + "All nodes have all keys. Put the same key first on all of them: y is first on a and c, x on b."
            ])
    }

    @Test("A node without a key that another one encrypts with is a problem with both names")
    func torn() throws {
        let problem = try #require(
            GroupKeyUse([("a", ["y", "x"]), ("b", ["x"]), ("c", ["x", "y"])]).problems.first)
        #expect(problem.severity == .warning)
        #expect(problem.what.plain == "Group key y is missing on b")
        #expect(problem.why.plain == "They cannot read what a sends.")
    }

    @Test("While the keys of a node are unknown, no next step is advised")
    func silent() {
        #expect(
            told([("a", ["x", "y"]), ("b", nil)]).first?.hasSuffix(
                "The keys of b are unknown: check these first.") == true)
    }
}
