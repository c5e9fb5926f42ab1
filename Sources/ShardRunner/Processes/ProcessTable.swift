import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The processes of this host at one moment. Empty where the system has no `/proc`.
package struct ProcessTable {
    package struct Usage: Sendable {
        package var residentBytes: Int
        /// With that of children that have ended.
        package var processorSeconds: Double

        package init(residentBytes: Int = 0, processorSeconds: Double = 0) {
            (self.residentBytes, self.processorSeconds) = (residentBytes, processorSeconds)
        }
    }

    private var children: [pid_t: [pid_t]] = [:]
    private var usages: [pid_t: Usage] = [:]

    package init() {
        guard let folder = opendir("/proc") else { return }
        defer { closedir(folder) }
        let (page, ticks) = (sysconf(Int32(_SC_PAGESIZE)), Double(sysconf(Int32(_SC_CLK_TCK))))
        while let entry = readdir(folder) {
            let name = withUnsafeBytes(of: entry.pointee.d_name) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            guard let process = pid_t(name) else { continue }
            let fields = Self.fields(of: process)
            func number(_ index: Int) -> Int { Int(String(decoding: fields[index], as: UTF8.self)) ?? 0 }
            guard fields.count > 21 else { continue }
            children[pid_t(number(1)), default: []].append(process)
            usages[process] = Usage(
                residentBytes: number(21) * page,
                processorSeconds: Double((11...14).map(number).reduce(0, +)) / ticks)
        }
    }

    /// `number (name) state parent ...` from the state on. The name can contain anything (proc_pid_stat(5)).
    private static func fields(of process: pid_t) -> [ArraySlice<UInt8>] {
        guard let stat = try? FileAccess.read("/proc/\(process)/stat"),
            let end = stat.lastIndex(of: UInt8(ascii: ")"))
        else { return [] }
        return stat[(end + 1)...].split(separator: UInt8(ascii: " "), maxSplits: 22)
    }

    /// False for a zombie too.
    static func isRunning(_ process: pid_t) -> Bool {
        fields(of: process).first?.elementsEqual("Z".utf8) == false
    }

    /// - Parameter others: children of `root` that are left out, with their descendants.
    func descendants(of root: pid_t, except others: [pid_t] = []) -> [pid_t] {
        var found = (children[root] ?? []).filter { !others.contains($0) }
        var next = 0
        while next < found.count {
            found += children[found[next]] ?? []
            next += 1
        }
        return found
    }

    /// Of all processes below one.
    func usage(below root: pid_t) -> Usage {
        descendants(of: root).compactMap { usages[$0] }.reduce(into: Usage()) {
            $0.residentBytes += $1.residentBytes
            $0.processorSeconds += $1.processorSeconds
        }
    }
}
