package import Logging

package struct LogSettings: Hashable, Sendable {
    package enum Format: String, CaseIterable, Sendable { case text, json }

    var format: Format
    var level: Logger.Level

    package init(format: Format, level: Logger.Level) {
        self.format = format
        self.level = level
    }
}
