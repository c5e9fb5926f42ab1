/// The path and query of a request (RFC 9112, section 3.2).
struct RequestTarget {
    /// The path, not decoded. Several slashes at the start count as one: clients that are configured with
    /// `http://host:9190/` request `//fleet/register`. Slashes at the end are dropped.
    var path: Substring
    /// The query without the question mark; nil if there is none.
    var query: Substring?

    init(_ uri: String) {
        var rest = uri[...]
        if !rest.utf8.starts(with: "/".utf8), let scheme = rest.firstRange(of: "://") {
            // The absolute form, which clients send to proxies.
            rest = rest[scheme.upperBound...]
            rest = rest[(rest.firstIndex { $0 == "/" || $0 == "?" } ?? rest.endIndex)...]
        }
        if let mark = rest.utf8.firstIndex(of: UInt8(ascii: "?")) {
            query = rest[rest.utf8.index(after: mark)...]
            rest = rest[..<mark]
        }
        let slash = UInt8(ascii: "/")
        while rest.utf8.starts(with: [slash, slash]) { rest = rest.dropFirst() }
        while rest.last == "/" { rest = rest.dropLast() }
        path = rest.isEmpty ? "/" : rest
    }

    /// The first value of a query parameter, decoded.
    func first(_ name: String) -> String? { all(name).first }

    /// All values of a query parameter, decoded.
    func all(_ name: String) -> [String] {
        (query ?? "").utf8.split(separator: UInt8(ascii: "&")).compactMap { item in
            let (key, value) = Self.halves(item)
            guard PercentEncoding.decode(key, plusIsSpace: true) == name else { return nil }
            return PercentEncoding.decode(value, plusIsSpace: true)
        }
    }

    /// The path and query without the parameters of this name.
    func without(_ name: String) -> String {
        let kept = (query ?? "").utf8.split(separator: UInt8(ascii: "&")).filter {
            PercentEncoding.decode(Self.halves($0).0, plusIsSpace: true) != name
        }
        if kept.isEmpty { return String(path) }
        return path + "?" + kept.map { String(Substring($0)) }.joined(separator: "&")
    }

    private static func halves(_ item: Substring.UTF8View) -> (Substring.UTF8View, Substring.UTF8View) {
        guard let equals = item.firstIndex(of: UInt8(ascii: "=")) else { return (item, ""[...].utf8) }
        return (item[..<equals], item[item.index(after: equals)...])
    }
}
