import NIOCore
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Recognizes connections from the programs that `start` or `exec` run on this host, and from their children.
///
/// A bot may post to any URL that a Discord user gives it (SSRF). Nothing in such a request distinguishes it from the owner's
/// script, so this asks the kernel which process holds the socket. Only Linux tells.
final class BotConnections: Sendable {
    #if os(Linux)
        /// These are searched first, so that a bot that keeps posting does not cause a search of all processes each time.
        private let offenders = Mutex<[Process]>([])
        /// As many as one `exec` can run.
        private static let offendersMax = 256

        func include(_ channel: any Channel) -> Bool {
            guard let peer = SocketOwner.End(channel.remoteAddress),
                let own = SocketOwner.End(channel.localAddress),
                peer.address == own.address || peer.address.count == 4 && peer.address[0] == 127
            else { return false }
            let known = offenders.withLock { $0 }
            let processes = known + Process.newestFirst
            if let socket = SocketOwner.find(peer, to: own),
                let holder = processes.first(where: { $0.holds(socket.inode) })
            {
                guard holder.mayBeBot else { return false }
                offenders.withLock {
                    $0 = [holder] + known.filter { $0 != holder }.prefix(Self.offendersMax - 1)
                }
                return true
            }
            // The sender has not waited for the answer, so it could have been any process.
            guard let socket = SocketOwner.find(peer, to: own) else {
                return processes.contains(where: \.mayBeBot)
            }
            // A program with capabilities, as after `setcap`, hides its sockets even from its own user.
            return socket.user == geteuid()
                && processes.contains { $0.hidesSockets && $0.isOfThisUser && $0.mayBeBot }
        }

        private struct Process: Equatable {
            let id: Int

            static var newestFirst: [Process] { numbers(in: "/proc").reversed().map(Process.init) }

            var hidesSockets: Bool { access("/proc/\(id)/fd", R_OK) != 0 }
            var isOfThisUser: Bool { status("Uid") == Int(geteuid()) }

            /// Each program has a `ProgramGuard` above it, which also adopts its orphans. A process that has ended counts too.
            var mayBeBot: Bool {
                // Nobody runs a command by mistaking a URL.
                if read("comm") == "member-agent\n" { return false }
                guard let parent else { return access("/proc/\(id)", F_OK) != 0 }
                return sequence(first: parent, next: \.parent).contains {
                    $0.read("cmdline").hasPrefix("rollcall-guard\0")
                }
            }

            func holds(_ inode: UInt32) -> Bool {
                let wanted = "socket:[\(inode)]".utf8.map { CChar($0) }
                var target = [CChar](repeating: 0, count: 32)
                return Self.numbers(in: "/proc/\(id)/fd").contains {
                    readlink("/proc/\(id)/fd/\($0)", &target, target.count) == wanted.count
                        && target.starts(with: wanted)
                }
            }

            private var parent: Process? { status("PPid").map(Process.init) }

            private func status(_ field: String) -> Int? {
                read("status").split(separator: "\n").first { $0.hasPrefix(field + ":") }?
                    .split(separator: "\t").dropFirst().first.flatMap { Int($0) }
            }

            /// The beginning of one of its files.
            private func read(_ name: String) -> String {
                guard let file = fopen("/proc/\(id)/\(name)", "re") else { return "" }
                defer { fclose(file) }
                var bytes = [UInt8](repeating: 0, count: 256)
                let count = fread(&bytes, 1, 256, file)
                return String(decoding: bytes.prefix(Int(count)), as: UTF8.self)
            }

            private static func numbers(in path: String) -> [Int] {
                guard let directory = opendir(path) else { return [] }
                defer { closedir(directory) }
                var found: [Int] = []
                while let entry = readdir(directory) {
                    // `d_name` follows two 64-bit fields, a length and a type. An entry ends with its name.
                    let name = (UnsafeRawPointer(entry) + 19).assumingMemoryBound(to: CChar.self)
                    if let number = Int(String(cString: name)) { found.append(number) }
                }
                return found
            }
        }
    #else
        func include(_ channel: any Channel) -> Bool { false }
    #endif
}
