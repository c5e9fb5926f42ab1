package import AgentClient
package import AgentSettings
import AsyncHTTPClient
import FoundationEssentials
package import NIOCore
import NIOHTTP1
package import ShardRunner

/// One attempt of `--health-url`.
package enum HealthURL {
    private struct FailureBody: Decodable {
        var closeCode: Int?
    }

    package static func request(
        _ address: WebAddress, _ security: TransportSecurity?, within limit: TimeAmount
    ) async -> ProgramHealth.CheckResult {
        do {
            let answer = try await HTTPRequest(path: address.path).send(
                to: "\(address)", tls: security, connectTimeout: limit, within: limit)
            if (200..<300).contains(answer.status) { return .passed }
            let decoder = JSONDecoder()
            decoder.keyDecodingStrategy = .convertFromSnakeCase
            return .failed(
                closeCode: (try? decoder.decode(FailureBody.self, from: Data(answer.body)))?.closeCode)
        } catch let error as HTTPClientError
            where [.deadlineExceeded, .connectTimeout, .tlsHandshakeTimeout, .getConnectionFromPoolTimeout]
            .contains(error)
        {
            return .timedOut
        } catch {
            return .failed(closeCode: nil)
        }
    }
}
