/// Names one request of a client until its answer comes.
package struct RequestID: Hashable, Sendable {
    package var number: UInt64

    package init(_ number: UInt64) { self.number = number }
}
