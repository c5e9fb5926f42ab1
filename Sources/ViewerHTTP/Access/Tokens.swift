import GossipCore
import Membership

/// The accepted tokens for some routes; several during a rotation. Without any, the routes are open.
struct Tokens: Sendable {
    private let accepted: [[UInt8]]
    private let cookies: [[UInt8]]

    init(_ tokens: [String]) {
        accepted = tokens.map { Array($0.utf8) }.filter { !$0.isEmpty }
        cookies = accepted.map { Array(Self.cookie(of: $0).utf8) }
    }

    /// What a browser keeps instead of the token. All nodes with this token accept it.
    static func cookie(of token: [UInt8]) -> String {
        var digits: [UInt8] = []
        for byte in Blake2b256.hash(Array("rollcall cookie ".utf8) + token) { digits.appendHexadecimal(byte) }
        return String(decoding: digits, as: UTF8.self)
    }

    var isOpen: Bool { accepted.isEmpty }

    /// Whether `presented` is one of the tokens. The time depends only on the length of `presented` and the number of
    /// tokens, so it reveals neither the length of a token nor where the texts differ.
    func accept(_ presented: String) -> Bool { Self.find(presented, in: accepted) }

    func accept(cookie: String) -> Bool { Self.find(cookie, in: cookies) }

    private static func find(_ presented: String, in secrets: [[UInt8]]) -> Bool {
        var presented = presented
        return presented.withUTF8 { text in
            var found: UInt8 = 0
            for secret in secrets { found |= areEqual(text, secret) }
            return found == 1
        }
    }

    /// Compares in constant time: reads all of `text`, and repeats `token` as often as needed.
    /// - Returns: 1 if they are equal, else 0.
    private static func areEqual(_ text: UnsafeBufferPointer<UInt8>, _ token: [UInt8]) -> UInt8 {
        var difference = UInt64(truncatingIfNeeded: text.count ^ token.count)
        var place = 0
        for byte in text {
            difference |= UInt64(byte ^ token[place])
            place += 1
            if place == token.count { place = 0 }
        }
        // 1 for zero, 0 for everything else, without a branch.
        return UInt8(truncatingIfNeeded: ((difference | (0 &- difference)) >> 63) ^ 1)
    }
}
