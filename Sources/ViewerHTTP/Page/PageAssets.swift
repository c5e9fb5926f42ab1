import CViewerAssets
import NIOCore
import NIOHTTP1

/// The files of the web page, which are embedded in the binary (`Sources/CViewerAssets/page`).
struct PageAssets: Sendable {
    /// All files except the two pages, by path.
    static let files: [Substring: PageAsset] = all.filter { $0.key.utf8.starts(with: "/assets/".utf8) }

    private static let all: [Substring: PageAsset] = {
        var count = 0
        guard let assets = viewer_assets(&count) else { return [:] }
        return Dictionary(
            UnsafeBufferPointer(start: assets, count: count).map { asset in
                (Substring(String(cString: asset.path)), PageAsset(asset))
            }, uniquingKeysWith: { first, _ in first })
    }()

    /// The page. If the address contains a valid token, a redirect to the address without it, with its hash in a cookie.
    /// - Parameter isSecure: whether the node has HTTPS.
    func shell(_ call: Call, _ gate: Gate, isSecure: Bool) -> Reply {
        if let token = call.target.first("token"), gate.mayRead(with: token) {
            let isSecure = isSecure || call.head.headers.first(name: "x-forwarded-proto") == "https"
            return Reply(
                status: .seeOther,
                headers: SecurityHeaders.live + [
                    // Relative, so that it keeps the prefix of a reverse proxy.
                    ("Location", "." + call.target.without("token")),
                    ("Set-Cookie", Credentials.setCookie(token, isSecure: isSecure)),
                ],
                body: ByteBuffer())
        }
        return Self.page("/index.html").reply(call)
    }

    func asset(_ call: Call) -> Reply {
        Self.files[call.target.path]?.reply(call) ?? .failure(.notFound, "not found", path: call.target.path)
    }

    /// The sign-in form, which a browser without a token gets at `/`.
    static let signIn = Reply(
        status: .unauthorized,
        headers: [("Content-Type", "text/html; charset=utf-8"), ("WWW-Authenticate", "Bearer")]
            + SecurityHeaders.live,
        body: page("/sign-in.html").body)

    private static func page(_ path: Substring) -> PageAsset {
        guard let page = all[path] else { preconditionFailure("the page is embedded") }
        return page
    }
}
