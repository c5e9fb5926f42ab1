import GossipRuntime
import Logging
import Membership
import ViewerHTTP

/// Writes each log message as one line, as text or as JSON.
struct LineLogHandler: LogHandler {
    var logLevel: Logger.Level
    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?
    private let format: LogSettings.Format
    private let write: @Sendable (String) -> Void

    init(_ settings: LogSettings, write: @escaping @Sendable (String) -> Void) {
        logLevel = settings.level
        format = settings.format
        self.write = write
    }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var all = metadata
        if let provided = metadataProvider?.get() { all.merge(provided) { $1 } }
        if let own = event.metadata { all = all.isEmpty ? own : all.merging(own) { $1 } }
        if let error = event.error { all["error"] = "\(error)" }
        let pairs = all.map { ($0.key, $0.value.description) }.sorted { $0.0 < $1.0 }
        let time = Timestamp(Clocks.wall()).toTheSecond
        switch format {
        case .text:
            let details = pairs.map { " \($0)=\(Self.value($1))" }.joined()
            let level = event.level.rawValue.uppercased()
            write("\(time) \(level) \(TerminalText.printable(event.message.description))\(details)")
        case .json:
            var fields = [
                ("time", time), ("level", event.level.rawValue), ("message", event.message.description),
            ]
            fields += pairs
            let line = JSONWriter.document { json in
                for (name, value) in fields {
                    json.key(text: name)
                    json.string(value)
                }
            }
            write(String(decoding: line, as: UTF8.self))
        }
    }

    /// In quotes where it could pass for more than one value, since it may be a name from outside.
    private static func value(_ text: String) -> String {
        let text = TerminalText.printable(text)
        return text.isEmpty
            || text.utf8.contains {
                $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "=") || $0 == UInt8(ascii: "\"")
            } ? JSONText.quoted(text) : text
    }
}
