import Testing

@testable import ViewerHTTP

@Suite("The hosts that an autoscaler is told")
struct ScaleTargetTests {
    @Test(
        "A missing host removes no healthy one, and growth passes a tenth",
        arguments: [(4, 5, 0, 4), (4, 4, 1, nil), (5, 4, 1, 5), (5, 4, 2, nil), (11, 10, 0, 12)]
            as [(Int, Int, Int, Int?)])
    func target(wished: Int, heard: Int, missing: Int, told: Int?) {
        #expect(ScaleTarget.hosts(wished: wished, heard: heard, missing: missing) == told)
    }
}
