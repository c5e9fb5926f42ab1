import GossipRuntime
import Testing

@testable import AgentSettings
@testable import Console
@testable import member_agent

@Suite("docs/reference/settings.md")
struct SettingsManualTests {
    /// The flags of its tables, each with the cell of its default.
    private let defaults: [String: String]

    init() throws {
        let root = #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
        let page = String(
            decoding: try FileAccess.read("/\(root)/docs/reference/settings.md", bytesMax: 1 << 20),
            as: UTF8.self)
        var defaults: [String: String] = [:]
        for row in page.split(separator: "\n") where row.hasPrefix("| `--") {
            let cells = row.filter { $0 != "`" }.split(separator: "|").map {
                $0.trimming(while: \.isWhitespace)
            }
            guard cells.count == 3 else { continue }
            for flag in cells[0].split(separator: ", ") { defaults[String(flag)] = cells[1] }
        }
        self.defaults = defaults
    }

    @Test("It lists exactly the declared flags")
    func flags() {
        #expect(Set(defaults.keys).symmetricDifference(Setting.allCases.filter(\.hasFlag).map(\.flag)) == [])
    }

    @Test("It has the declared defaults, which are within their limits")
    func values() {
        for setting in Setting.allCases where !setting.defaultText.isEmpty {
            #expect(defaults[setting.flag] == setting.defaultText)
            if let number = Double(setting.defaultText) { #expect(setting.allows(number)) }
        }
    }
}
