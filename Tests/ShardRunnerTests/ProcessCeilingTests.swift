import ShardRunner
import Testing

struct ProcessCeilingTests {
    @Test("Hosts with just enough room get no advice")
    func enough() {
        let ceiling = ProcessCeiling(.automatic(cap: 32), filesAllow: 71, shardsEach: 2)
        #expect(ceiling.shortage(shards: 4_096, hosts: 64) == nil)
        #expect(ceiling.shortage(shards: 4_097, hosts: 64)?.contains("33 on each of 64 hosts") == true)
    }

    @Test(
        "The advice names only settings that would be enough",
        arguments: [
            (48, "all, set --max-processes 96; or set --shards 4,"),
            (
                100,
                "all, set --max-processes 200 and raise the hard limit of open files to 4096; or set --shards 8,"
            ),
            (1_024, "all, set --shards 32,"), (1_025, "all, add hosts."),
        ])
    func advice(shards: Int, text: String) {
        let ceiling = ProcessCeiling(.automatic(cap: 32), filesAllow: 71, shardsEach: 1)
        #expect(ceiling.shortage(shards: shards, hosts: 1)?.contains(text) == true)
    }
}
