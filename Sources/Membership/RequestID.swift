/// Names one request of the HTTP side until its answer comes.
package struct RequestID: Hashable, Sendable {
    package var number: UInt64

    package init(_ number: UInt64) { self.number = number }
}
