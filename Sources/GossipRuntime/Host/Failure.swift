/// The reason why a command failed: a message for standard error, and the exit code.
package enum Failure: Error, Equatable, CustomStringConvertible {
    /// Wrong usage or configuration; the message names the flag, variable or key at fault. Exit code 2.
    case usage(String)
    /// The command could not do its work. Exit code 1.
    case failed(String)
    /// The state directory is a copy of that of the node at this address, which started earlier. Exit code 1.
    case copy(of: String)

    package var description: String {
        switch self {
        case .usage(let sentence), .failed(let sentence): sentence
        case .copy(let address):
            """
            The node at \(address) has the same identity, and started earlier: one of the two state directories is a copy. \
            So this node stopped, and does not start again. If this is the copy, rename its state directory, give it a name and \
            an advertised address of its own, and start it with --join: it becomes a new node. If the other one is the copy, \
            stop that one, and delete the file `copy-of` in this state directory.
            """
        }
    }

    package var exitCode: Int32 {
        switch self {
        case .usage: 2
        case .failed, .copy: 1
        }
    }
}
