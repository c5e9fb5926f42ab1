import Dispatch
import GossipCore
import GossipRuntime
import Logging
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Keeps `Host.Effect.store` for the next run: `checksum, time 8 | bytes`. It is written in place, which needs no room on a full
/// disk, and on a queue of its own, so that a slow disk delays no beat.
final class HoldingsFile: @unchecked Sendable {
    /// In milliseconds. A clock may be behind after a boot.
    private static let ages: Range<Int64> = -3_600_000..<86_400_000
    private static let bytesMax = 1 << 20

    private let path: String?
    private let queue = DispatchQueue(label: "holdings")
    /// Only the queue uses it.
    private var hasWarned = false

    private let isLasting: Bool

    /// - Parameter isLasting: for the file of `Effect.storeDeploy`, which never expires. The other one warns for both.
    init(at path: String?, isLasting: Bool = false) {
        (self.path, self.isLasting, hasWarned) = (path, isLasting, isLasting)
    }

    /// - Returns: nothing if the file is missing, damaged or too old.
    func read(at now: WallTime) -> [UInt8] {
        guard let path, let content = try? FileAccess.read(path, bytesMax: Self.bytesMax) else { return [] }
        var reader = PayloadReader(content)
        guard let sum = reader.word64(), let time = reader.word64(),
            let bytes = reader.bytes(max: Self.bytesMax),
            sum == Self.checksum(bytes, time),
            isLasting || Self.ages.contains(Int64(truncatingIfNeeded: now.milliseconds &- time))
        else {
            if isLasting { return [] }
            Logger(label: "member-agent").notice(
                "Ignoring \(path), which is damaged or over a day old. Clusters start only with a majority.")
            return []
        }
        return bytes
    }

    func store(_ bytes: [UInt8], at now: WallTime) {
        queue.async { [self] in
            var reason = "neither STATE_DIRECTORY nor HOME is set"
            if let path {
                do { if !bytes.isEmpty { return try Self.write(bytes, now.milliseconds, to: path) } } catch {
                    reason = "\(path): \(error)"
                }
                // It must not keep naming a cluster that was given up.
                unlink(path)
            }
            guard !bytes.isEmpty, !exchange(&hasWarned, with: true) else { return }
            Logger(label: "member-agent").notice(
                "Cannot note the clusters of this host (\(reason)). The next `exec` starts them only with a majority. Set STATE_DIRECTORY to a writable directory."
            )
        }
    }

    func flush() { queue.sync {} }

    private static func write(_ bytes: [UInt8], _ time: UInt64, to path: String) throws {
        var writer = PayloadWriter()
        for word in [checksum(bytes, time), time] { writer.word64(word) }
        writer.bytes(bytes)
        try FileAccess.makeDirectory(FilePath(path).removingLastComponent().string)
        guard FileAccess.exists(path) else { return try FileAccess.writeSecret(writer.bytes, to: path) }
        let file = try FileDescriptor.open(path, .writeOnly, options: [.closeOnExec, .noFollow])
        try file.closeAfter {
            try file.writeAll(writer.bytes)
            guard fsync(file.rawValue) == 0 else { throw Errno(rawValue: errno) }
        }
    }

    /// FNV-1a, from the time.
    private static func checksum(_ bytes: [UInt8], _ time: UInt64) -> UInt64 {
        bytes.reduce(time) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    }
}
