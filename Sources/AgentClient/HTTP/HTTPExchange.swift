package import AsyncHTTPClient
package import NIOCore
package import NIOHTTP1
import NIOPosix
import NIOSSL

package struct HTTPRequest: Sendable {
    package var method: HTTPMethod = .GET
    package var path = "/"
    /// Sent as `Authorization: Bearer`.
    package var token: String?
    package var headers: HTTPHeaders = [:]
    package var body: [UInt8] = []

    package init(
        method: HTTPMethod = .GET, path: String = "/", token: String? = nil, headers: HTTPHeaders = [:],
        body: [UInt8] = []
    ) {
        self.method = method
        self.path = path
        self.token = token
        self.headers = headers
        self.body = body
    }
}

/// The answer to an `HTTPRequest`.
package struct HTTPResponse: Sendable {
    package var status: Int
    package var headers: HTTPHeaders
    package var body: [UInt8]

    package var text: String { String(decoding: body, as: UTF8.self) }
}

extension HTTPClient.Configuration {
    /// HTTP/1.1 without redirects or retries.
    init(tls: TLSConfiguration?, connectTimeout: TimeAmount, proxy: Proxy? = nil) {
        self.init(
            tlsConfiguration: tls, redirectConfiguration: .disallow, timeout: .init(connect: connectTimeout),
            proxy: proxy)
        connectionPool.retryConnectionEstablishment = false
        // This timer outlives the client, and keeps its root certificates in memory: 1 MB.
        connectionPool.idleTimeout = .milliseconds(100)
        httpVersion = .http1Only
    }
}

extension HTTPClient {
    /// A client for the rest of this process, which keeps its connections open.
    package static func lasting(tls: TransportSecurity?) -> HTTPClient {
        var configuration = Configuration(tls: tls?.configuration, connectTimeout: .seconds(3))
        // A node closes them after 75 s.
        configuration.connectionPool.idleTimeout = .seconds(20)
        // Beside an earlier release, each shard waits for its turn on a connection, and no beat may queue behind those.
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 8_192
        let client = HTTPClient(
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton.next(), configuration: configuration)
        // A client must not be released without a shutdown.
        return Unmanaged.passRetained(client).takeUnretainedValue()
    }
}

extension HTTPRequest {
    /// Sends it on a connection of its own, without a proxy.
    /// - Parameter origin: such as `http://127.0.0.1:9190`.
    package func send(
        to origin: String, tls: TransportSecurity?, connectTimeout: TimeAmount, within limit: TimeAmount
    ) async throws -> HTTPResponse {
        let client = HTTPClient(
            eventLoopGroup: MultiThreadedEventLoopGroup.singleton,
            configuration: .init(tls: tls?.configuration, connectTimeout: connectTimeout))
        // The answer does not wait for the connection to close.
        defer { client.shutdown().whenComplete { _ in withExtendedLifetime(client) {} } }
        // The view of 5,000 clusters has 4 MB.
        return try await send(to: origin + path, with: client, answerBytesMax: 64 << 20, within: limit)
    }

    package func send(to url: String, with client: HTTPClient, answerBytesMax: Int, within limit: TimeAmount)
        async throws -> HTTPResponse
    {
        var outgoing = try HTTPClient.Request(url: url, method: method, headers: headers)
        if let token { outgoing.headers.add(name: "Authorization", value: "Bearer " + token) }
        if method == .POST, !headers.contains(name: "Content-Type") {
            outgoing.headers.add(name: "Content-Type", value: "application/json")
        }
        if !body.isEmpty { outgoing.body = .bytes(body) }
        // Unlike that of the async interface, this deadline covers the body too.
        let task = client.execute(
            request: outgoing, delegate: ResponseAccumulator(request: outgoing, maxBodySize: answerBytesMax),
            deadline: .now() + limit)
        let answer = try await task.get()
        return HTTPResponse(
            status: Int(answer.status.code), headers: answer.headers,
            body: answer.body.map { Array(buffer: $0) } ?? [])
    }
}
