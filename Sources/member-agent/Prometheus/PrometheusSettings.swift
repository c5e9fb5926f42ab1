import GossipRuntime
import NIOSSL

/// The Prometheus that supplies values (docs/prometheus.md).
struct PrometheusSettings: Sendable {
    var address: WebAddress
    var authorityFile: String?
    private var login: Secret?
    private var loginFile: String?
    private var tokenFile: String?

    /// - Returns: nil without an address.
    init?(_ reader: SettingsReader, namespace: String) throws(Failure) {
        guard let url = reader[.prometheusURL] else {
            for setting in [Setting.prometheusBasicFile, .prometheusBearerFile, .prometheusCAFile] {
                if let value = reader[setting] {
                    throw .usage("\(reader.name(setting, value)) also needs --prometheus-url.")
                }
            }
            return nil
        }
        guard let (address, login) = WebAddress.withLogin(url.text), !address.path.contains("?") else {
            throw .usage(
                "\(reader.name(.prometheusURL, url)) must be a URL such as http://prometheus:9090, without a query."
            )
        }
        guard namespace.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_:".contains($0)) }) else {
            throw .usage("The namespace \(namespace) cannot begin the name of a metric in Prometheus.")
        }
        (self.address, self.login) = (address, login)
        (loginFile, tokenFile) = (reader[.prometheusBasicFile]?.text, reader[.prometheusBearerFile]?.text)
        authorityFile = reader[.prometheusCAFile]?.text
        guard [login != nil, loginFile != nil, tokenFile != nil].count(where: \.self) <= 1 else {
            throw .usage(
                "Set only one of --prometheus-basic-file, --prometheus-bearer-file and a password in --prometheus-url."
            )
        }
        _ = try authorization()
        if let authorityFile, (try? NIOSSLCertificate.fromPEMFile(authorityFile))?.isEmpty ?? true {
            throw .failed("Cannot read a PEM certificate from \(authorityFile), set by --prometheus-ca-file.")
        }
    }

    /// The value of the header. It reads the file anew, because tokens are renewed.
    func authorization() throws(Failure) -> Secret? {
        if let tokenFile { return Secret("Bearer " + (try Self.line(in: tokenFile, .prometheusBearerFile))) }
        guard let loginFile else { return login.map { Secret("Basic " + $0.base64) } }
        let line = try Self.line(in: loginFile, .prometheusBasicFile)
        guard line.contains(":") else {
            throw .usage("\(loginFile), set by --prometheus-basic-file, must contain USER:PASSWORD.")
        }
        return Secret("Basic " + Secret(line).base64)
    }

    private static func line(in path: String, _ setting: Setting) throws(Failure) -> String {
        let text = try SettingsReader.secretText(in: path, of: setting.flag).trimming(while: \.isWhitespace)
        guard !text.isEmpty, !text.contains(where: \.isNewline) else {
            throw .usage("\(path), set by \(setting.flag), must contain one line.")
        }
        return text
    }
}
