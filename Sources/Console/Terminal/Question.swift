#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A question to the person at the terminal, also while standard input is a pipe.
package struct Question {
    package var text: String
    /// What an empty answer means, and what counts if there is no terminal.
    package var usual: String

    package init(text: String, usual: String) {
        self.text = text
        self.usual = usual
    }

    package func ask() -> String {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else { return usual }
        defer { close(terminal) }
        let prompt = Array("\(text) [\(usual)]: ".utf8)
        guard write(terminal, prompt, prompt.count) == prompt.count else { return usual }
        var line = [UInt8](repeating: 0, count: 1_024)
        let count = read(terminal, &line, line.count)
        let answer = String(decoding: line.prefix(max(0, count)), as: UTF8.self).split(
            whereSeparator: \.isWhitespace)
        return answer.isEmpty ? usual : answer.joined(separator: " ")
    }
}
