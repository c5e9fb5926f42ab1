import GossipRuntime

/// The memory and processors that this process may use, by `/proc` and by its cgroups, v1 or v2.
package struct MachineReading: Equatable, Sendable {
    /// In bytes. Caches of files count as free.
    var memory: Int
    var freeMemory: Int
    var processors: Double
    /// Of the processors on which it may run, since the boot.
    var idleSeconds: Double?

    package init(memory: Int, freeMemory: Int, processors: Double, idleSeconds: Double?) {
        (self.memory, self.freeMemory, self.processors, self.idleSeconds) = (
            memory, freeMemory, processors, idleSeconds
        )
    }
}

extension MachineReading {
    /// The words of each line of a file.
    private struct Table {
        let rows: [[ArraySlice<UInt8>]]

        init(_ bytes: [UInt8]?) {
            rows = (bytes ?? []).split(separator: UInt8(ascii: "\n")).map {
                $0.split(maxSplits: 6) { $0 <= UInt8(ascii: " ") }
            }
        }

        /// - Parameter name: the first word of the line; nil for the first line.
        func text(_ name: String?, _ column: Int) -> String? {
            let row = rows.first { row in name.map { row.first?.elementsEqual($0.utf8) == true } ?? true }
            return row?.dropFirst(column).first.map { String(decoding: $0, as: UTF8.self) }
        }

        /// nil for `max`, -1, and the huge number by which v1 says the same.
        func number(_ name: String? = nil, _ column: Int = 0) -> Int? {
            text(name, column).flatMap { Int($0) }.flatMap { (0..<1 << 50).contains($0) ? $0 : nil }
        }
    }

    /// - Returns: nil where `/proc` does not tell.
    init?(read: (String) -> [UInt8]? = { try? FileAccess.read($0) }) {
        let (info, times) = (Table(read("/proc/meminfo")), Table(read("/proc/stat")))
        let allowed = (Table(read("/proc/self/status")).text("Cpus_allowed_list:", 1) ?? "").split(
            separator: ","
        ).map { $0.split(separator: "-").compactMap { Int($0) } }
        // Idle, and waiting for a disk, in hundredths of a second.
        let idle = times.rows.compactMap { row -> Double? in
            guard row.count > 5, row[0].starts(with: "cpu".utf8),
                let number = Int(String(decoding: row[0].dropFirst(3), as: UTF8.self)),
                allowed.isEmpty
                    || allowed.contains(where: { $0.first ?? 0 <= number && number <= $0.last ?? 0 })
            else { return nil }
            return row[4...5].reduce(0) { $0 + Double(Int(String(decoding: $1, as: UTF8.self)) ?? 0) / 100 }
        }
        guard let total = info.number("MemTotal:", 1), let free = info.number("MemAvailable:", 1),
            !idle.isEmpty
        else { return nil }
        // Sandboxes such as gVisor show only zeros.
        self.init(
            memory: total << 10, freeMemory: free << 10, processors: Double(idle.count),
            idleSeconds: idle.contains { $0 > 0 } ? idle.reduce(0, +) : nil)
        for line in String(decoding: read("/proc/self/cgroup") ?? [], as: UTF8.self).split(separator: "\n") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            let path = fields[2].split(separator: "/")
            // Each ancestor may have a limit. In a container, the root of the mount is its own group.
            for depth in 0...path.count {
                for controller in fields[1].split(separator: ",", omittingEmptySubsequences: false) {
                    let folder = (["/sys/fs/cgroup", controller] + path.prefix(depth)).filter { !$0.isEmpty }
                        .joined(separator: "/")
                    limit(by: controller) { Table(read("\(folder)/\($0)")) }
                }
            }
        }
    }

    /// - Parameter controller: empty for v2.
    private mutating func limit(by controller: Substring, _ file: (String) -> Table) {
        func limitMemory(_ limits: [String], usage: String, prefix: String) {
            guard let limit = limits.compactMap({ file($0).number() }).min(), let used = file(usage).number()
            else { return }
            let stat = file("memory.stat")
            let cached = ["active_file", "inactive_file"].reduce(0) {
                $0 + (stat.number(prefix + $1, 1) ?? 0)
            }
            (memory, freeMemory) = (
                min(memory, limit), min(freeMemory, max(limit - max(used - cached, 0), 0))
            )
        }
        func limitProcessors(_ quota: Int?, _ period: @autoclosure () -> Int?) {
            if let quota, let period = period(), period > 0 {
                processors = min(processors, Double(quota) / Double(period))
            }
        }
        switch controller {
        case "":
            limitMemory(["memory.max", "memory.high"], usage: "memory.current", prefix: "")
            let quota = file("cpu.max")
            limitProcessors(quota.number(), quota.number(nil, 1))
        case "memory":
            limitMemory(["memory.limit_in_bytes"], usage: "memory.usage_in_bytes", prefix: "total_")
        case "cpu": limitProcessors(file("cpu.cfs_quota_us").number(), file("cpu.cfs_period_us").number())
        default: break
        }
    }
}
