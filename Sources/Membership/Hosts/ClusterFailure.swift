package import GossipCore
import Sharding

/// A `ProgramFailure` as every node knows it: without its output.
package struct ClusterFailure: Hashable, Sendable {
    package var id: UInt64
    /// The node that `exec` told. It keeps the output.
    package var node: NodeID
    package var at: WallTime
    package var cause: ProgramFailure.Cause
    package var exitCode: UInt8
    package var wasStandby: Bool
    package var version: String

    /// Linux's signals, from number 1 on.
    private static let signals = """
        HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG \
        XCPU XFSZ VTALRM PROF WINCH IO PWR SYS
        """.split(separator: " ")

    package var signal: String? {
        let index = Int(exitCode) - 129
        return Self.signals.indices.contains(index) ? "SIG\(Self.signals[index])" : nil
    }

    /// `exit code 1`, or `hung, signal SIGKILL`.
    package var reason: String {
        let end = signal.map { "signal \($0)" } ?? "exit code \(exitCode)"
        return switch cause {
        case .exit: end
        case .hang: "hung, \(end)"
        case .offline: "stayed offline, \(end)"
        case .otherBot: "logged in as another bot, \(end)"
        case .rejected: "rejected as a canary"
        }
    }
}

/// `id 8 | time varint | cause 1 | exit code 1 | standby 1 | version`, at most 84 bytes
extension ClusterFailure {
    init(_ report: ProgramFailure, toldTo node: NodeID, at wall: WallTime) {
        self.init(
            id: Shards.hash("\(report.serial) \(report.identity)"), node: node,
            at: wall.earlier(by: report.ageMilliseconds), cause: report.cause, exitCode: report.exitCode,
            wasStandby: report.wasStandby, version: report.version)
    }

    func write(to writer: inout PayloadWriter) {
        writer.word64(id)
        writer.varint(at.milliseconds)
        writer.fixed([cause.rawValue, exitCode, wasStandby ? 1 : 0])
        writer.text(version, max: HostedCluster.versionBytesMax)
    }

    init?(from reader: inout PayloadReader, node: NodeID) {
        guard let id = reader.word64(), let time = reader.varint(), let cause = reader.byte(),
            let code = reader.byte(), let wasStandby = reader.flag(),
            let version = reader.text(max: HostedCluster.versionBytesMax)
        else { return nil }
        self.init(
            id: id, node: node, at: WallTime(milliseconds: time), cause: .init(rawValue: cause) ?? .exit,
            exitCode: code, wasStandby: wasStandby, version: version)
    }
}
