import GossipCore
package import Sharding

/// A node's place in the line of operators' actions (docs/reference/actions.md, One at a time). It is part of that node's notice.
package struct ActionTicket: Hashable, Sendable {
    /// The raw values are on the wire.
    package enum Kind: UInt8, CaseIterable, Sendable {
        case restart, evacuation, drain, leave, resize, rebalance
    }

    /// Higher than those that the node knew when it took it.
    package var number: UInt32
    package var kind: Kind
    /// nil if the action concerns all.
    package var application: ApplicationID?

    package init(number: UInt32, kind: Kind, application: ApplicationID?) {
        (self.number, self.kind, self.application) = (number, kind, application)
    }
}

/// `number 4 | kind 1 | application: there 1, then 8`
extension ActionTicket {
    func write(to writer: inout PayloadWriter) {
        writer.word32(number)
        writer.byte(kind.rawValue)
        writer.optional(application) { $0.word64($1.number) }
    }

    init?(from reader: inout PayloadReader) {
        guard let number = reader.word32(), let kind = reader.byte().flatMap(Kind.init),
            let application = reader.optional({ $0.application() })
        else { return nil }
        self.init(number: number, kind: kind, application: application.value)
    }
}
