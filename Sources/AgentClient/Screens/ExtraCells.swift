/// The `extra` of a beat in the table of `shards`. The figures of `exec` get columns, and other fields read `name=value`.
struct ExtraCells {
    static let titles = ["MEMORY", "CPU", "RESTARTS", "EXTRA"]

    /// By title.
    private(set) var cells: [String: String] = [:]

    init(json: String?) {
        guard let json else { return }
        let fields = Self.fields(of: json)
        if fields.map(\.name) == ["memory_mib", "cpu_percent", "cpu_seconds", "restarts"] {
            cells = [
                "MEMORY": fields[0].value + " MiB", "CPU": fields[1].value + " %",
                "RESTARTS": fields[3].value,
            ]
        } else {
            cells["EXTRA"] = fields.map { $0.name.isEmpty ? $0.value : "\($0.name)=\($0.value)" }.joined(
                separator: ", ")
        }
        cells = cells.mapValues { $0.count <= 512 ? $0 : String($0.prefix(509)) + "..." }
    }

    /// Reads the text itself, because a decoder would round Discord's ids and lose the order.
    private static func fields(of json: String) -> [(name: String, value: String)] {
        var fields = [(name: "", value: "")]
        var (depth, isQuoted, isEscaped) = (0, false, false)
        for scalar in json.unicodeScalars {
            var text = String(scalar)
            switch scalar {
            case _ where isEscaped: isEscaped = false
            case "\\": isEscaped = true
            case "\"": (isQuoted, text) = (!isQuoted, "")
            case _ where isQuoted: break
            case "{", "[": (depth, text) = (depth + 1, depth == 0 ? "" : "(")
            case "}", "]": (depth, text) = (depth - 1, depth == 1 ? "" : ")")
            case ":" where depth == 1:
                (fields[fields.count - 1], text) = ((fields[fields.count - 1].value, ""), "")
            case "," where depth == 1:
                fields.append(("", ""))
                continue
            case ":": text = "="
            case ",": text = ", "
            default: break
            }
            fields[fields.count - 1].value += text
        }
        return fields
    }
}
