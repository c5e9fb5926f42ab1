import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// `ROLLCALL_PROCESS_NAME`, such as `tokyo-1-p3`. It stays taken on this host until `exec` ends, however it ends.
package struct ProcessName: Sendable {
    package let text: String
    package let index: Int

    package init(exactly text: String) { (self.text, index) = (text, 0) }

    /// Takes the lowest index from `first` on that no `exec` on this host has for the same node.
    package init(after base: String, from first: Int, at node: String) {
        var index = first
        while Self.isTaken("\(node)/\(base)-p\(index)") { index += 1 }
        (text, self.index) = ("\(base)-p\(index)", index)
    }

    /// Takes the name if it is free. An abstract socket needs no directory, and vanishes with its process.
    private static func isTaken(_ name: String) -> Bool {
        guard let descriptor = try? UnixSocket.make(isStream: true) else { return false }
        do {
            try UnixSocket.bind(
                descriptor, to: "@rollcall-place-" + String(decoding: name.utf8.suffix(80), as: UTF8.self))
            return false
        } catch {
            close(descriptor)
            return error == .addressInUse
        }
    }
}
