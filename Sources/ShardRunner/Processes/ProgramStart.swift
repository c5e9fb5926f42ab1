import CRollcallProcess
import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The last step before a program, in the program's own process. From here on the kernel kills it if its guard is killed,
/// unless it changes its user.
package enum ProgramStart {
    /// The first argument of the process until it is the program.
    package static let name = "rollcall-start"
    /// Names the working directory. The program does not get this variable.
    static let directoryVariable = "ROLLCALL_START_IN"
    /// Has the soft limit of open files. The program does not get it either.
    static let filesVariable = "ROLLCALL_START_FILES"

    /// Becomes the program.
    /// - Parameter arguments: the process id of the guard, and the command.
    /// - Returns: an exit code if the guard is gone.
    package static func run(_ arguments: [String]) throws(StartError) -> Int32 {
        cprocess_die_with_parent()
        // The guard may have been killed before.
        guard let guardian = arguments.first, "\(getppid())" == guardian else { return 1 }
        if let directory = getenv(directoryVariable).map({ String(cString: $0) }) {
            guard chdir(directory) == 0 else {
                throw StartError(text: "Cannot enter \(directory): \(Errno.last).", exitCode: 127)
            }
            setenv("PWD", directory, 1)
            unsetenv(directoryVariable)
        }
        if let count = getenv(filesVariable).flatMap({ Int(String(cString: $0)) }) {
            FileLimit.setSoft(count)
        }
        unsetenv(filesVariable)
        let command = arguments.dropFirst()
        var copies = command.map { strdup($0) } + [nil]
        execvp(command.first ?? "", &copies)
        let error = Errno.last
        throw StartError(
            text: "Cannot start \(command.first ?? ""): \(error).",
            exitCode: error == .noSuchFileOrDirectory ? 127 : 126)
    }
}

/// Why a program did not start, and the exit code by which a shell says so.
package struct StartError: Error {
    package var text: String
    package var exitCode: Int32
}
