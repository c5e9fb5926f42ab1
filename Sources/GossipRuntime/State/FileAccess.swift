package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

extension Errno {
    /// The error of the last system call.
    package static var last: Errno { Errno(rawValue: errno) }
}

/// File operations for the state directory. The C library does only what swift-system lacks.
package enum FileAccess {
    package static func exists(_ path: String) -> Bool { (try? Stat(FilePath(path))) != nil }

    /// Reads a file.
    /// - Parameter bytesMax: where a longer file is cut off.
    package static func read(_ path: String, bytesMax: Int = 65_536) throws(Errno) -> [UInt8] {
        try withFile(path, .readOnly) { file in
            var content: [UInt8] = []
            var chunk = [UInt8](repeating: 0, count: 4_096)
            while content.count < bytesMax {
                let count = try chunk.withUnsafeMutableBytes { try file.read(into: $0) }
                if count == 0 { break }
                content.append(contentsOf: chunk[..<count])
            }
            return content
        }
    }

    /// Writes a file that only its owner may read. After a crash it is complete or absent.
    /// - Parameter owner: nil for the user of this process.
    package static func writeSecret(_ bytes: [UInt8], to path: String, owner: UInt32? = nil) throws(Errno) {
        let temporary = path + ".new"
        unlink(temporary)
        try withFile(temporary, .writeOnly, [.create, .exclusiveCreate]) { file in
            try file.writeAll(bytes)
            guard fsync(file.rawValue) == 0 else { throw Errno.last }
        }
        if let owner { try setOwner(owner, of: temporary) }
        guard rename(temporary, path) == 0 else { throw .last }
        try synchronise(directory: FilePath(path).removingLastComponent().string)
    }

    /// Makes a rename or a new file in a directory survive a power cut.
    static func synchronise(directory: String) throws(Errno) {
        try withFile(directory.isEmpty ? "." : directory, .readOnly, .directory) { file in
            guard fsync(file.rawValue) == 0 else { throw Errno.last }
        }
    }

    /// Creates a directory and its parents. New ones are accessible only to their owner.
    package static func makeDirectory(_ path: String) throws(Errno) {
        var partial = FilePath(root: FilePath(path).root)
        for component in FilePath(path).components {
            partial.append(component)
            if mkdir(partial.string, 0o700) != 0 && errno != EEXIST { throw .last }
        }
        guard try Stat(FilePath(path)).type == .directory else { throw .notDirectory }
    }

    /// The permission bits, for example 0o600; nil if there is no such file.
    package static func mode(_ path: String) -> UInt32? {
        (try? Stat(FilePath(path))).map { UInt32($0.permissions.rawValue) & 0o777 }
    }

    /// The owners of a file and of the symbolic link to it. Without a link they are the same.
    package static func owners(_ path: String) -> (file: UInt32, link: UInt32)? {
        guard let file = try? Stat(FilePath(path)),
            let link = try? Stat(FilePath(path), followTargetSymlink: false)
        else { return nil }
        return (file.userID.rawValue, link.userID.rawValue)
    }

    /// Whether the file is on a mount where nobody can change its mode, such as the secrets of a container.
    package static func isOnReadOnlyMount(_ path: String) -> Bool {
        var mount = statvfs()
        return statvfs(path, &mount) == 0 && mount.f_flag & UInt(ST_RDONLY) != 0
    }

    package static func setOwner(_ owner: UInt32, of path: String) throws(Errno) {
        guard chown(path, owner, gid_t.max) == 0 else { throw .last }
    }

    /// Opens a file and locks it for this process. The lock ends with the process.
    /// - Returns: the descriptor that holds the lock, or nil if another process holds it.
    package static func lock(_ path: String) throws(Errno) -> FileDescriptor? {
        let file = try open(path, .readWrite, .create)
        if flock(file.rawValue, LOCK_EX | LOCK_NB) == 0 { return file }
        let error = Errno.last
        try? file.close()
        if error == .wouldBlock { return nil }
        throw error
    }

    private static func open(
        _ path: String, _ mode: FileDescriptor.AccessMode, _ options: FileDescriptor.OpenOptions
    ) throws(Errno) -> FileDescriptor {
        do {
            return try .open(
                FilePath(path), mode, options: options.union(.closeOnExec), permissions: .ownerReadWrite)
        } catch {
            throw error as? Errno ?? .ioError
        }
    }

    private static func withFile<Result>(
        _ path: String, _ mode: FileDescriptor.AccessMode, _ options: FileDescriptor.OpenOptions = [],
        _ body: (FileDescriptor) throws -> Result
    ) throws(Errno) -> Result {
        let file = try open(path, mode, options)
        do { return try file.closeAfter { try body(file) } } catch { throw error as? Errno ?? .ioError }
    }
}
