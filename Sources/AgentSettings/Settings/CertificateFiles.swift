import Console
package import GossipCore
package import GossipRuntime
package import Logging
import ServiceLifecycle
import Synchronization
package import ViewerHTTP

/// The paths of the certificate for HTTPS and of its key.
package struct CertificateFiles: Hashable, Sendable {
    package var certificate: String
    package var key: String

    fileprivate struct Content: Equatable {
        var certificate: [UInt8]
        var key: [UInt8]
    }

    fileprivate func read() throws(Failure) -> Content {
        Content(
            certificate: try Self.read(certificate, .tlsCertificateFile), key: try Self.read(key, .tlsKeyFile)
        )
    }

    private static func read(_ path: String, _ setting: Setting) throws(Failure) -> [UInt8] {
        do {
            return try TypedText.read(path)
        } catch {
            throw .failed("\(setting.flag): cannot read \(path): \(error).")
        }
    }

    fileprivate func failure(_ defect: ServerCertificate.Defect) -> Failure {
        switch defect {
        case .noCertificate: .failed("\(certificate) has no certificate in PEM.")
        case .noKey: .failed("\(key) has no private key in PEM without a password.")
        case .notTheKeyOfTheCertificate:
            .failed("The key in \(key) does not belong to the certificate in \(certificate).")
        }
    }
}

/// Keeps the certificate of the HTTP server as its files are. They change when the certificate is renewed.
package final class CertificateService: Service {
    package let certificate: ServerCertificate
    private let state: Mutex<(files: CertificateFiles, content: CertificateFiles.Content)>
    private let log: Logger
    private let report = Mutex<@Sendable (Range<WallTime>) -> Void>({ _ in })

    /// How often it reads the files.
    private static let period = Duration.seconds(5)

    package init(_ files: CertificateFiles, log: Logger) throws(Failure) {
        let content = try files.read()
        do {
            certificate = try ServerCertificate(chain: content.certificate, key: content.key)
        } catch {
            throw files.failure(error)
        }
        state = Mutex((files, content))
        self.log = log
    }

    /// Tells when clients accept the certificate: now, and whenever there is a new one.
    package func reportValidity(to report: @escaping @Sendable (Range<WallTime>) -> Void) {
        self.report.withLock { $0 = report }
        report(certificate.validity)
    }

    package func run() async throws {
        await cancelWhenGracefulShutdown {
            var failures = 0
            while (try? await Task.sleep(for: Self.period)) != nil {
                do throws(Failure) {
                    try self.read()
                    failures = 0
                } catch {
                    failures += 1
                    // The first time, perhaps only one of the two files is new yet.
                    guard failures == 2 else { continue }
                    self.log.error(
                        "HTTPS goes on with the former certificate", metadata: ["reason": "\(error)"])
                }
            }
        }
    }

    /// Reads the files, and uses what is new in them.
    /// - Parameter others: used instead of the former ones from now on.
    package func read(_ others: CertificateFiles? = nil) throws(Failure) {
        // The timer and a reload may come at once.
        try state.withLock { state throws(Failure) in
            let files = others ?? state.files
            let content = try files.read()
            if content != state.content {
                do throws(ServerCertificate.Defect) {
                    try certificate.replace(chain: content.certificate, key: content.key)
                } catch {
                    throw files.failure(error)
                }
                report.withLock { $0(certificate.validity) }
                log.notice("HTTPS has a new certificate", metadata: ["path": "\(files.certificate)"])
            }
            state = (files, content)
        }
    }
}
