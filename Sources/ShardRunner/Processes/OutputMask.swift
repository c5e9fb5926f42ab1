/// Removes secrets and colours from a line of output before it leaves `exec`.
struct OutputMask {
    static let shownBytesMax = 2_000
    /// The rest is needed to recognize a secret that begins in the shown part.
    static let neededBytesMax = 4_096

    /// By their first byte.
    private var secrets = [[[UInt8]]](repeating: [], count: 256)

    init(_ secrets: [String]) {
        for part in secrets.flatMap({ $0.split(whereSeparator: \.isNewline) }) {
            let bytes = Array(part.utf8.prefix(Self.neededBytesMax / 2))
            self.secrets[Int(bytes[0])].append(bytes)
        }
    }

    func apply(to coloured: [UInt8], bytesMax: Int) -> String {
        let line = coloured.contains(0x1B) ? Self.withoutColours(coloured) : coloured
        var (shown, maskEnd) = ([UInt8](), -1)
        for index in line.indices.prefix(bytesMax) {
            for secret in secrets[Int(line[index])] where line[index...].starts(with: secret) {
                if index > maskEnd { shown += "***".utf8 }
                maskEnd = max(maskEnd, index + secret.count)
            }
            if index >= maskEnd { shown.append(line[index]) }
        }
        return String(decoding: shown, as: UTF8.self) + (line.count > bytesMax ? "..." : "")
    }

    /// Libraries such as discord.py colour their logs in containers, even without a terminal.
    private static func withoutColours(_ line: [UInt8]) -> [UInt8] {
        var (plain, rest) = ([UInt8](), line[...])
        while let byte = rest.popFirst() {
            let isEscape = byte == 0x1B && rest.first == UInt8(ascii: "[")
            let end = isEscape ? rest.dropFirst().drop { "0123456789;:".utf8.contains($0) } : []
            if end.first == UInt8(ascii: "m") { rest = end.dropFirst() } else { plain.append(byte) }
        }
        return plain
    }
}
