import FoundationEssentials
package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Starts programs.
package enum ProcessStart {
    package static var ownExecutable: String {
        #if os(Linux)
            "/proc/self/exe"
        #else
            CommandLine.arguments[0]
        #endif
    }

    /// The directory of this program.
    package static var ownDirectory: String? {
        #if os(Linux)
            let file = try? FileManager.default.destinationOfSymbolicLink(atPath: ownExecutable)
        #else
            let file: String? = ownExecutable
        #endif
        return file.flatMap { file in file.lastIndex(of: "/").map { String(file[..<$0]) } }
    }

    /// What this process was given by its parent, and passes on. Read it before the first connection is made.
    static let inherited = Set(openDescriptors.filter { fcntl($0, F_GETFD) == 0 })

    private static var openDescriptors: [Int32] {
        let names = ["/proc/self/fd", "/dev/fd"].lazy.compactMap {
            try? FileManager.default.contentsOfDirectory(atPath: $0)
        }
        return (names.first ?? []).compactMap { Int32($0) }
    }

    /// Starts a program in a process group of its own. It gets all signals as if a shell had started it.
    /// - Parameters:
    ///   - file: looked up in PATH if it has no slash.
    ///   - arguments: the first one is the name that the program sees.
    ///   - socket: the program has it as `GuardSocket.number`.
    ///   - passing: a descriptor that the program inherits under its own number.
    ///   - output: its standard output and standard error. Then it has no standard input.
    package static func spawn(
        _ file: String, _ arguments: [String], _ environment: [String: String], socket: Int32? = nil,
        passing: Int32? = nil, output: [Int32] = []
    ) throws(Errno) -> Int32 {
        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var (all, none) = (sigset_t(), sigset_t())
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(&attributes, &all)
        posix_spawnattr_setsigmask(&attributes, &none)
        posix_spawnattr_setpgroup(&attributes, 0)
        let flags =
            Int32(POSIX_SPAWN_SETPGROUP) | Int32(POSIX_SPAWN_SETSIGDEF) | Int32(POSIX_SPAWN_SETSIGMASK)
        posix_spawnattr_setflags(&attributes, Int16(flags))
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        if let passing { posix_spawn_file_actions_adddup2(&actions, passing, passing) }
        for (index, descriptor) in output.enumerated() {
            posix_spawn_file_actions_adddup2(&actions, descriptor, Int32(index) + 1)
        }
        if !output.isEmpty { posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0) }
        if let socket {
            posix_spawn_file_actions_adddup2(&actions, socket, GuardSocket.number)
        } else if isatty(0) == 1 {
            // Outside the terminal's own process group, the program would be stopped when it reads.
            posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        }
        // NIO's sockets would stay open in the child, and keep connections alive that this process has closed. Other threads may
        // open some more meanwhile.
        let kept = inherited.union([passing, socket.map { _ in GuardSocket.number }].compactMap(\.self))
        for descriptor in 3..<(openDescriptors.max() ?? 3) + 64 where !kept.contains(descriptor) {
            posix_spawn_file_actions_addclose(&actions, descriptor)
        }
        var process = pid_t()
        let code = withCStrings(arguments) { arguments in
            withCStrings(environment.map { "\($0)=\($1)" }) { environment in
                posix_spawnp(&process, file, &actions, &attributes, arguments, environment)
            }
        }
        guard code == 0 else { throw Errno(rawValue: code) }
        return process
    }

    private static func withCStrings(
        _ texts: [String], _ body: ([UnsafeMutablePointer<CChar>?]) -> Int32
    ) -> Int32 {
        let copies = texts.map { strdup($0) }
        defer { for copy in copies { free(copy) } }
        return body(copies + [nil])
    }
}
