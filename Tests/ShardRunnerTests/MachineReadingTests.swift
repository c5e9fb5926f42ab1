import Testing

@testable import ShardRunner

@Suite("A host reads its memory and processors")
struct MachineReadingTests {
    private func read(_ files: [String: String]) -> MachineReading? {
        let all = files.merging([
            "/proc/meminfo": "MemTotal:     8 kB\nMemFree:  1 kB\nMemAvailable:   6 kB\n",
            "/proc/stat": "cpu  0 0 0 9 9\n" + (0..<4).map { "cpu\($0) 1 2 3 90 10 0 0\n" }.joined()
                + "intr 1 2 3 4 5 6\n",
        ]) { own, _ in own }
        return MachineReading { all[$0].map { Array($0.utf8) } }
    }

    @Test("Without limits, /proc counts, within the allowed processors")
    func plain() {
        #expect(read([:]) == MachineReading(memory: 8_192, freeMemory: 6_144, processors: 4, idleSeconds: 4))
        #expect(read(["/proc/self/status": "Name:\ta\nCpus_allowed_list:\t0,2-7\n"])?.processors == 3)
    }

    @Test("In cgroup v2, the tightest ancestor counts, and caches are free")
    func unified() {
        let reading = read([
            "/proc/self/cgroup": "0::/a/b\n",
            "/sys/fs/cgroup/a/b/memory.max": "max\n", "/sys/fs/cgroup/a/b/memory.current": "5\n",
            "/sys/fs/cgroup/a/b/cpu.max": "150000 100000\n",
            "/sys/fs/cgroup/a/memory.max": "4000\n", "/sys/fs/cgroup/a/memory.current": "3000\n",
            "/sys/fs/cgroup/a/cpu.max": "max 100000\n",
            "/sys/fs/cgroup/a/memory.stat": "anon 9\nactive_file 200\ninactive_file 300\n",
        ])
        #expect(reading == MachineReading(memory: 4_000, freeMemory: 1_500, processors: 1.5, idleSeconds: 4))
    }

    @Test("In cgroup v1, a container finds its limits at the root of the mount", arguments: [true, false])
    func legacy(isLimited: Bool) {
        let reading = read([
            "/proc/self/cgroup": "4:memory:/docker/a\n2:cpu,cpuacct:/docker/a\n1:name=systemd:/\n",
            "/sys/fs/cgroup/memory/memory.limit_in_bytes": isLimited ? "2000\n" : "9223372036854771712\n",
            "/sys/fs/cgroup/memory/memory.usage_in_bytes": "1900\n",
            "/sys/fs/cgroup/memory/memory.stat": "inactive_file 1\ntotal_inactive_file 400\n",
            "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": isLimited ? "50000\n" : "-1\n",
            "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
        ])
        #expect(
            reading
                == (isLimited
                    ? MachineReading(memory: 2_000, freeMemory: 500, processors: 0.5, idleSeconds: 4)
                    : read([:])))
    }

    @Test("What the kernel does not tell is missing, not zero")
    func missing() {
        #expect(read(["/proc/meminfo": "MemTotal: 8 kB\n"]) == nil && read(["/proc/stat": ""]) == nil)
        #expect(
            read(["/proc/stat": "cpu0 0 0 0 0 0 0\n"])
                == MachineReading(memory: 8_192, freeMemory: 6_144, processors: 1, idleSeconds: nil))
    }
}
