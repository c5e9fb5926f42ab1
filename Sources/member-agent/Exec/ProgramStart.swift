import CProcess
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
enum ProgramStart {
    /// The first argument of the process until it is the program.
    static let name = "rollcall-start"

    /// Becomes the program.
    /// - Parameter arguments: the process id of the guard, and the command.
    /// - Returns: an exit code, if that is not possible.
    static func run(_ arguments: [String]) -> Int32 {
        cprocess_die_with_parent()
        // The guard may have been killed before.
        guard let guardian = arguments.first, "\(getppid())" == guardian else { return 1 }
        let command = arguments.dropFirst()
        var copies = command.map { strdup($0) } + [nil]
        execvp(command.first ?? "", &copies)
        let code = errno
        StandardError.write(
            line: "member-agent: Cannot start \(command.first ?? ""): \(Errno(rawValue: code)).")
        return code == ENOENT ? 127 : 126
    }
}
