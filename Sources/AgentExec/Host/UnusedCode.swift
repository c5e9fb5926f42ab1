import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Releases machine code and constants that were needed only once, such as the parsing of flags.
package enum UnusedCode {
    /// Tells the kernel that it may drop these pages from memory. Pages that are still needed come back from the page
    /// cache. This halves the resident memory of a node, which runs for months beside a bot (docs/measurements).
    package static func release() {
        #if os(Linux)
            guard let maps = try? FileAccess.read("/proc/self/smaps", bytesMax: 1 << 20) else { return }
            for range in mappings(in: String(decoding: maps, as: UTF8.self)) {
                madvise(UnsafeMutableRawPointer(bitPattern: range.lowerBound), range.count, MADV_DONTNEED)
            }
        #endif
    }

    /// Finds the address ranges of files that are mapped read-only. Those in which a page differs from its file are left
    /// out, because that page would be lost. The dynamic linker makes such pages.
    /// - Parameter maps: the text of `/proc/PID/smaps` (proc(5)).
    static func mappings(in maps: String) -> [Range<UInt>] {
        var found: [Range<UInt>] = []
        var mapping: Range<UInt>?
        // By bytes, because there are thousands of lines.
        for line in Array(maps.utf8).split(separator: UInt8(ascii: "\n")) {
            if line.starts(with: "Anonymous:".utf8) || line.starts(with: "Swap:".utf8) {
                if line.contains(where: { (UInt8(ascii: "1")...UInt8(ascii: "9")).contains($0) }) {
                    mapping = nil
                }
            } else if line.starts(with: "VmFlags:".utf8) {
                // The last line about a mapping.
                if let mapping { found.append(mapping) }
            } else if !(UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(line[line.startIndex]) {
                let fields = line.split(separator: UInt8(ascii: " "), maxSplits: 5)
                mapping = range(of: fields.map { Substring(decoding: $0, as: UTF8.self) })
            }
        }
        return found
    }

    /// - Parameter fields: the first line about a mapping.
    /// - Returns: nil unless it is a file that is mapped read-only.
    private static func range(of fields: [Substring]) -> Range<UInt>? {
        // The path is padded to a column. A mapping without a file has no path, or a name in brackets.
        guard fields.count == 6, ["r--p", "r-xp"].contains(fields[1]),
            fields[5].drop(while: { $0 == " " }).first == "/"
        else { return nil }
        let ends = fields[0].split(separator: "-").compactMap { UInt(String($0), radix: 16) }
        return ends.count == 2 && ends[0] < ends[1] ? ends[0]..<ends[1] : nil
    }
}
