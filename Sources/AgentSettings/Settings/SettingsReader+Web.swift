import Console
package import GossipRuntime

/// Reads URLs of other services, and the text that is sent to them.
extension SettingsReader {
    /// A URL that is not a secret.
    package func webAddress(_ setting: Setting, mayHaveQuery: Bool) throws(Failure) -> WebAddress? {
        guard let value = self[setting] else { return nil }
        let address = try webAddress(value.text, name(setting, value))
        guard mayHaveQuery || !address.path.contains("?") else {
            throw wrong(setting, value, "must not contain a query (?...)")
        }
        return address
    }

    /// A URL that is a secret, given directly or in a file.
    package func hook(_ direct: Setting, file: Setting) throws(Failure) -> NoticeSettings.Hook? {
        guard let (text, origin) = try secretText(direct, file: file) else { return nil }
        let address = try webAddress(text.trimming(while: \.isWhitespace), origin)
        return NoticeSettings.Hook(address: address, origin: origin)
    }

    /// A text that may have several lines.
    package func lines(_ setting: Setting, bytesMax: Int) throws(Failure) -> String? {
        guard let value = self[setting] else { return nil }
        guard value.text.utf8.count <= bytesMax else {
            throw wrong(setting, value, "must not be longer than \(bytesMax) bytes")
        }
        guard
            !value.text.unicodeScalars.contains(where: { $0.value < 0x20 && $0 != "\n" || $0.value == 0x7F })
        else { throw wrong(setting, value, "must not contain control characters") }
        return value.text
    }

    /// The error does not show the text: the URL of a webhook is a secret.
    private func webAddress(_ text: String, _ origin: String) throws(Failure) -> WebAddress {
        guard let address = WebAddress(text) else {
            throw .usage(
                "\(origin) must be a URL that begins with https:// or http://, without user, password or #fragment."
            )
        }
        return address
    }
}
