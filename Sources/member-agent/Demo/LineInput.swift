#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Reads lines from a descriptor, with a timeout.
struct LineInput {
    private let descriptor: Int32
    private var unfinished: [UInt8] = []

    init(_ descriptor: Int32) { self.descriptor = descriptor }

    /// - Parameter needsNewline: if false, the end of the bytes that have arrived also ends a line.
    /// - Returns: nil at the end of the input.
    mutating func lines(waitingMilliseconds: Int32, needsNewline: Bool = true) -> [String]? {
        var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard poll(&request, 1, waitingMilliseconds) > 0 else { return [] }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = read(descriptor, &bytes, bytes.count)
        guard count > 0 else { return nil }
        var lines = (unfinished + bytes[..<count]).split(separator: 0x0A, omittingEmptySubsequences: false)
        unfinished = needsNewline ? Array(lines.removeLast().suffix(65_536)) : []
        return lines.map { String(decoding: $0, as: UTF8.self) }
    }
}
