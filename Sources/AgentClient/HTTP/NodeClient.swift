package import AgentSettings
package import AsyncHTTPClient
import FoundationEssentials
package import GossipRuntime
package import NIOCore
import NIOHTTP1
import NIOPosix
import SystemPackage

/// An HTTP client for a running node, used by the commands.
package struct NodeClient: Sendable {
    package enum Security {
        /// Plain HTTP.
        case none
        /// HTTPS with the node on this host. Its certificate may name another address, so it is not checked. Only
        /// this host sees the connection.
        case ownHost
        /// HTTPS with a certificate that this host trusts.
        case checked
    }

    package let endpoint: Endpoint
    package let token: String?
    package var security = Security.none
    /// Replaces the check of a certificate, if `security` is `checked`.
    package var sharedKey: TransportSecurity?
    /// How long `get`, `post` and `change` wait for the answer.
    package var patience = TimeAmount.seconds(10)
    /// What to send if a token is refused: nodes before 0.4 take quotes for a part of it.
    var verbatimTokens: [String: String] = [:]
    /// nil if each request has a connection of its own.
    package var connections: HTTPClient?

    package init(
        endpoint: Endpoint, token: String?, security: Security = .none, connections: HTTPClient? = nil
    ) {
        self.endpoint = endpoint
        self.token = token
        self.security = security
        self.connections = connections
    }

    package func get(_ path: String, allowing: Set<Int> = []) async throws(Failure) -> HTTPResponse {
        try await checked(HTTPRequest(path: path, token: token), allowing: allowing)
    }

    /// - Parameter allowing: statuses besides 2xx that the caller handles.
    package func post(
        _ path: String, body: [UInt8] = [], allowing: Set<Int> = []
    ) async throws(Failure) -> HTTPResponse {
        try await checked(
            HTTPRequest(method: .POST, path: path, token: token, body: body), allowing: allowing)
    }

    /// Asks for a change.
    /// - Parameters:
    ///   - refusals: statuses with which the node refuses it.
    ///   - allowing: statuses besides 2xx that the caller handles.
    /// - Throws: the node's reason, if it refuses.
    package func change(
        _ path: String, refusals: Set<Int> = [404, 409], allowing: Set<Int> = []
    ) async throws(Failure) -> HTTPResponse {
        struct Refusal: Decodable { var detail: String }
        let response = try await post(path, allowing: refusals.union(allowing))
        guard refusals.contains(response.status) else { return response }
        throw .failed("Nothing was changed: \(try Self.decode(Refusal.self, from: response).detail).")
    }

    /// Sends a request and returns the answer, whatever its status.
    /// - Throws: if no answer came in time.
    package func send(
        _ request: HTTPRequest, within limit: TimeAmount = .seconds(10)
    ) async throws(Failure) -> HTTPResponse {
        let answer = try await sendOnce(request, within: limit)
        guard answer.status == 403 || answer.headers.contains(name: "www-authenticate"),
            let verbatim = (request.token ?? request.headers.first(name: "authorization")).flatMap({
                verbatimTokens[$0]
            })
        else { return answer }
        var request = request
        request.headers.remove(name: "authorization")
        request.token = verbatim
        let second = try await sendOnce(request, within: limit)
        return second.headers.contains(name: "www-authenticate") ? answer : second
    }

    private func sendOnce(_ request: HTTPRequest, within limit: TimeAmount) async throws(Failure)
        -> HTTPResponse
    {
        let origin = "\(security == .none ? "http" : "https")://\(endpoint)"
        let tls = protection()
        do {
            if let connections {
                return try await request.send(
                    to: origin + request.path, with: connections, answerBytesMax: 4 << 20, within: limit)
            }
            return try await request.send(
                to: origin, tls: tls,
                connectTimeout: min(limit, .seconds(3)), within: limit)
        } catch  where tls != nil && (try? tls?.makeContext()) == nil {
            throw .failed(
                "Cannot read the root certificates of this host\(authorityFile.map { " or those in \($0)" } ?? "")."
            )
        } catch let error where Self.isOfConnecting(error) {
            throw .failed(absence)
        } catch {
            throw .failed("The node at \(endpoint) gave no answer. " + advice(error))
        }
    }

    /// The failure if nothing listens there.
    package var absence: String {
        "No node answers at \(endpoint). Start member-agent there, or set --http to a running node."
    }

    private func advice(_ error: any Error) -> String {
        if error as? HTTPClientError == .deadlineExceeded { return "It hangs, or is overloaded." }
        if security == .none { return "If it has HTTPS, write https:// before its address." }
        let text = "\(error)"
        // The library has no type for all of these.
        return text.contains("CERTIFICATE_VERIFY_FAILED") || text.contains("failedToValidateHostname")
            ? "This host refuses its certificate: it is for another address, has expired, or is from an unknown authority."
            : "It may have no HTTPS."
    }

    private var authorityFile: String? {
        guard security == .checked else { return nil }
        return RunSettings.Host.environment["SSL_CERT_FILE"].flatMap { $0.isEmpty ? nil : $0 }
    }

    package func protection() -> TransportSecurity? {
        guard security != .none else { return nil }
        return sharedKey ?? TransportSecurity(more: authorityFile, checksServer: security == .checked)
    }

    private static func isOfConnecting(_ error: any Error) -> Bool {
        // For an IP address the system's error comes as it is. Only an open connection can be reset.
        if let error = error as? IOError {
            return ![.connectionReset, .brokenPipe].contains(Errno(rawValue: error.errnoCode))
        }
        if let error = error as? HTTPClientError {
            return [.connectTimeout, .getConnectionFromPoolTimeout, .invalidURL].contains(error)
        }
        return error is NIOConnectionError
    }

    package static func decode<Value: Decodable>(_ type: Value.Type, from response: HTTPResponse)
        throws(Failure)
        -> Value
    {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        do {
            return try decoder.decode(type, from: Data(response.body))
        } catch {
            throw .failed(
                "The node sent an unexpected answer. Use the same version of member-agent as the node.")
        }
    }

    private func checked(_ request: HTTPRequest, allowing: Set<Int> = []) async throws(Failure)
        -> HTTPResponse
    {
        let response = try await send(request, within: patience)
        switch response.status {
        case 200..<300: return response
        case _ where allowing.contains(response.status): return response
        case 401 where token == nil:
            throw .failed(
                "The node at \(endpoint) needs a token. Run this with sudo, or set ROLLCALL_TOKEN_FILE.")
        case 403 where response.text.contains("can only read"):
            throw .failed(
                "This token can only read. Run this with sudo on the node's host, or set ROLLCALL_TOKEN_FILE to the operators' token."
            )
        case 403 where response.text.contains("serves only the user"):
            throw .failed("The node at \(endpoint) serves only the user who started it, and root.")
        case 401, 403:
            throw .failed(
                "The node at \(endpoint) refused the token. Use sudo on its host, or set its read token or viewer token with ROLLCALL_TOKEN, "
                    + "ROLLCALL_TOKEN_FILE or ROLLCALL_VIEWER_TOKEN.")
        case 429:
            throw .failed("Too many requests to the node at \(endpoint). Wait a minute, then try again.")
        default:
            throw .failed("The node at \(endpoint) answered \(request.path) with status \(response.status).")
        }
    }
}

extension NodeClient {
    /// Asks the node on this host.
    /// - Parameters:
    ///   - endpoint: where the user said that it is.
    ///   - token: the user's.
    package init(_ node: LocalAccess, at endpoint: Endpoint? = nil, token: String? = nil) {
        self.init(
            endpoint: endpoint ?? node.http, token: token ?? node.token,
            security: node.isSecure ? .ownHost : .none)
    }
}
