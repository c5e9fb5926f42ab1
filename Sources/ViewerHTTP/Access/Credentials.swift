import NIOHTTP1

/// The token of a request, and where it was sent.
enum Credentials {
    /// `Authorization: Bearer T`. If it is present, the others are ignored.
    case bearer(String)
    case query(String)
    /// Made from a token. The browser sends it automatically, also if another site caused the request.
    case cookie(String)
    case none

    static let cookieName = "rollcall_token"

    init(_ head: HTTPRequestHead, _ target: RequestTarget) {
        let header = head.headers.first(name: "authorization") ?? ""
        let bearer = Self.bearerToken(in: header)
        if let bearer, header.utf8.starts(with: "Bearer ".utf8) {
            self = .bearer(bearer)
        } else if let token = target.first("token") {
            // As in Argus, only the exact spelling of the scheme overrides the query.
            self = .query(token)
        } else if let bearer {
            self = .bearer(bearer)
        } else if let cookie = Self.cookie(in: head.headers) {
            self = .cookie(cookie)
        } else {
            self = .none
        }
    }

    /// The token after `Bearer`, which is case-insensitive (RFC 9110, section 11.1).
    static func bearerToken(in header: String) -> String? {
        let bytes = header.utf8
        guard bytes.prefix(6).elementsEqual("bearer".utf8, by: { $0 | 0x20 == $1 }),
            bytes.dropFirst(6).first.map(isSpace) == true
        else { return nil }
        return trimmed(bytes.dropFirst(6))
    }

    static func trimmed(_ value: Substring.UTF8View) -> String {
        var value = value.drop(while: isSpace)
        while value.last.map(isSpace) == true { value = value.dropLast() }
        return String(Substring(value))
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    var isMissing: Bool {
        if case .none = self { true } else { false }
    }

    /// The header that signs in a browser that has shown `token`, until the browser is closed.
    /// Without `Path`, the cookie is limited to the directory of the page, which is the prefix behind a reverse proxy.
    /// - Parameter isSecure: whether the browser sends it by HTTPS only.
    static func setCookie(_ token: String, isSecure: Bool) -> String {
        "\(cookieName)=\(Tokens.cookie(of: Array(token.utf8))); HttpOnly; SameSite=Strict"
            + (isSecure ? "; Secure" : "")
    }

    private static func cookie(in headers: HTTPHeaders) -> String? {
        for header in headers["cookie"] {
            for pair in header.utf8.split(separator: UInt8(ascii: ";")) {
                let pair = pair.drop { $0 == UInt8(ascii: " ") }
                guard pair.starts(with: cookieName.utf8) else { continue }
                let value = pair.dropFirst(cookieName.utf8.count)
                guard value.first == UInt8(ascii: "=") else { continue }
                return PercentEncoding.decode(value.dropFirst())
            }
        }
        return nil
    }
}
