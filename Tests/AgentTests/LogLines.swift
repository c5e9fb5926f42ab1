import Logging
import Synchronization

@testable import Console
@testable import member_agent

/// Collects log lines for a test.
final class LogLines: Sendable {
    private let lines = Mutex<[String]>([])

    var all: [String] { lines.withLock { $0 } }

    var logger: Logger {
        Logger(label: "test") { _ in
            LineLogHandler(LogSettings(format: .text, level: .trace)) { line in
                self.lines.withLock { $0.append(line) }
            }
        }
    }
}
