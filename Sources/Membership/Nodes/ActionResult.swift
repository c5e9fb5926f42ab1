package import GossipCore
package import Sharding

/// How the last action of a node ended. It is part of that node's notice, so that every node shows a failure.
package struct ActionResult: Hashable, Sendable {
    package var kind: ActionTicket.Kind
    /// nil if the action concerned its node.
    package var application: ApplicationID?
    package var startedAt: WallTime
    package var hasFailed: Bool

    package init(
        _ kind: ActionTicket.Kind, of application: ApplicationID?, startedAt: WallTime, hasFailed: Bool
    ) {
        (self.kind, self.application, self.startedAt, self.hasFailed) = (
            kind, application, startedAt, hasFailed
        )
    }
}

/// `kind 1 | application: there 1, then 8 | start varint | failed 1`
extension ActionResult {
    func write(to writer: inout PayloadWriter) {
        writer.byte(kind.rawValue)
        writer.optional(application) { $0.word64($1.number) }
        writer.varint(startedAt.milliseconds)
        writer.byte(hasFailed ? 1 : 0)
    }

    init?(from reader: inout PayloadReader) {
        guard let kind = reader.byte().flatMap(ActionTicket.Kind.init),
            let application = reader.optional({ $0.application() }),
            let start = reader.varint(), let hasFailed = reader.flag()
        else { return nil }
        self.init(kind, of: application.value, startedAt: WallTime(milliseconds: start), hasFailed: hasFailed)
    }
}
