import Console
package import GossipRuntime
package import NIOHTTP1
import NIOSSL

/// The Prometheus that supplies values (docs/reference/prometheus.md).
package struct PrometheusSettings: Sendable {
    package var address: WebAddress
    package var authorityFile: String?
    package var series: PrometheusSeries
    private var login: Secret?
    private var loginFile: String?
    private var tokenFile: String?
    private var headersFile: String?

    /// - Returns: nil without an address.
    init?(_ reader: SettingsReader, namespace: String) throws(Failure) {
        guard let url = reader[.prometheusURL] else {
            for setting in Setting.allCases where setting.rawValue.hasPrefix("prometheus-") {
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
        series = try PrometheusSeries(reader, namespace: namespace)
        headersFile = reader[.prometheusHeadersFile]?.text
        (self.address, self.login) = (address, login)
        (loginFile, tokenFile) = (reader[.prometheusBasicFile]?.text, reader[.prometheusBearerFile]?.text)
        authorityFile = reader[.prometheusCAFile]?.text
        guard [login != nil, loginFile != nil, tokenFile != nil].count(where: \.self) <= 1 else {
            throw .usage(
                "Set only one of --prometheus-basic-file, --prometheus-bearer-file and a password in --prometheus-url."
            )
        }
        _ = try credentials()
        if let authorityFile, (try? NIOSSLCertificate.fromPEMFile(authorityFile))?.isEmpty ?? true {
            throw .failed("Cannot read a PEM certificate from \(authorityFile), set by --prometheus-ca-file.")
        }
    }

    /// The headers of a request, and all that may be secret in it. It reads the files anew, because tokens are renewed.
    package func credentials() throws(Failure) -> (headers: HTTPHeaders, secrets: [Secret]) {
        var more: [PrometheusHeaders.Header] = []
        if let headersFile { more = try PrometheusHeaders.read(headersFile) }
        var login = login
        if let loginFile {
            let line = try Self.line(in: loginFile, .prometheusBasicFile)
            guard line.contains(":") else {
                throw .usage("\(loginFile), set by --prometheus-basic-file, must contain USER:PASSWORD.")
            }
            login = Secret(line)
        }
        var authorization = login.map { "Basic " + $0.base64 }
        if let tokenFile { authorization = "Bearer " + (try Self.line(in: tokenFile, .prometheusBearerFile)) }
        if let authorization {
            guard !more.contains(where: { $0.name.lowercased() == "authorization" }) else {
                throw .usage(
                    "The file of --prometheus-headers-file sets Authorization, and so does another setting; remove one of them."
                )
            }
            more.append(("Authorization", Secret(authorization)))
        }
        var headers: HTTPHeaders = ["Accept": "application/json"]
        for (name, value) in more { headers.replaceOrAdd(name: name, value: value.text) }
        return (headers, more.map(\.value) + [login, Secret(address.path)].compactMap(\.self))
    }

    private static func line(in path: String, _ setting: Setting) throws(Failure) -> String {
        let text = try SettingsReader.secretText(in: path, of: setting.flag).trimming(while: \.isWhitespace)
        guard !text.isEmpty, !text.contains(where: \.isNewline) else {
            throw .usage("\(path), set by \(setting.flag), must contain one line.")
        }
        return text
    }
}
