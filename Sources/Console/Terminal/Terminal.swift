#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The properties of standard output: a terminal window, or a file or pipe.
package struct Terminal: Equatable, Sendable {
    /// Columns of the window; nil for a file or pipe, where lines may have any length.
    package var columns: Int?
    /// Lines of the window.
    package var rows: Int?
    /// Whether text may be coloured.
    var hasColour: Bool

    package static let plain = Terminal(columns: nil, rows: nil, hasColour: false)

    /// - Parameter environment: `NO_COLOR` (no-color.org) and `TERM=dumb` turn colours off.
    package static func ofOutput(environment: [String: String]) -> Terminal {
        guard isatty(1) == 1 else { return .plain }
        let isDumb = environment["TERM"] == "dumb"
        let (columns, rows) = windowSize() ?? (80, 24)
        return Terminal(
            columns: columns, rows: rows, hasColour: !isDumb && (environment["NO_COLOR"] ?? "").isEmpty)
    }

    /// Whether standard input is a terminal whose window was closed. The kernel then answers every call with EIO.
    package static var isInputClosed: Bool { isatty(0) == 0 && errno == EIO }

    /// Read before each frame, since the window may be resized.
    private static func windowSize() -> (columns: Int, rows: Int)? {
        var size = winsize()
        guard ioctl(1, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else { return nil }
        return (Int(size.ws_col), Int(size.ws_row))
    }
}
