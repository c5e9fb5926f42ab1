/// The end of a program that nobody had asked for. `exec` repeats it until a node has answered.
package struct ProgramFailure: Hashable, Sendable {
    package enum Cause: UInt8, Sendable {
        /// It has ended by itself, or could not be started.
        case exit
        /// It was stopped because it showed no sign of life.
        case hang
        /// It was stopped because it stayed without a connection.
        case offline
        /// It was stopped because it had logged in as another bot than the pool's.
        case otherBot
        /// It was a canary, and the old process has taken over again. It still ran then, so it has no exit code.
        case rejected
    }

    package static let linesMax = 40
    package static let outputBytesMax = 4_096

    /// The same in each repetition.
    package var serial: UInt64
    /// Of its cluster.
    package var identity: String
    package var cause: Cause
    /// As a shell shows it: 128 and the signal, if one has ended it.
    package var exitCode: UInt8
    package var wasStandby = false
    /// `HostedCluster.version`.
    package var version = ""
    package var ageMilliseconds: UInt64 = 0
    /// Its last lines, with known secrets masked. Only an operator may read them.
    package var output = ""

    package init(serial: UInt64, identity: String, cause: Cause, exitCode: UInt8) {
        (self.serial, self.identity, self.cause, self.exitCode) = (serial, identity, cause, exitCode)
    }
}
