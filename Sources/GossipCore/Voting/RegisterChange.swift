/// The change that a proposal makes to a register: a function of the value that it reads (CASPaxos, 2.2). It
/// runs once for each attempt. So it may see a value that the same proposal wrote in an earlier attempt.
package struct RegisterChange: Sendable {
    let apply: @Sendable ([UInt8]?) -> [UInt8]?

    /// - Parameter apply: takes the value, or nil if there is none. It returns the new value, or nil to keep
    ///   the old one.
    package init(_ apply: @escaping @Sendable ([UInt8]?) -> [UInt8]?) { self.apply = apply }

    /// The new value; nil if the old one stays. Tests use it in place of real voters.
    package func applied(to value: [UInt8]?) -> [UInt8]? { apply(value) }

    /// Changes nothing, so the outcome is the value that was read.
    package static let read = RegisterChange { _ in nil }

    /// Writes a value only if the register is empty.
    package static func ifEmpty(_ value: [UInt8]) -> RegisterChange {
        RegisterChange { $0 == nil ? value : nil }
    }
}
