#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Writes to standard output, also where `print` would buffer.
package enum StandardOutput {
    /// Writes out what `print` buffered.
    package static func flush() { fflush(nil) }

    /// Writes all of a text at once.
    package static func write(_ text: String) {
        flush()
        writeAll(Array(text.utf8), to: 1)
    }
}

/// Writes to standard error.
package enum StandardError {
    /// Writes a line in one call, so that lines of several threads do not mix.
    /// - Returns: whether it was written.
    @discardableResult
    package static func write(line: String) -> Bool {
        writeAll(Array((line + "\n").utf8), to: 2)
    }
}

@discardableResult
private func writeAll(_ bytes: [UInt8], to file: Int32) -> Bool {
    var rest = bytes[...]
    while !rest.isEmpty {
        let count = rest.withUnsafeBytes { platformWrite(file, $0.baseAddress, $0.count) }
        if count < 0 && errno == EINTR { continue }
        guard count > 0 else { return false }
        rest = rest.dropFirst(count)
    }
    return true
}

private func platformWrite(_ file: Int32, _ bytes: UnsafeRawPointer?, _ count: Int) -> Int {
    write(file, bytes, count)
}
