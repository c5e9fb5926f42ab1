public import GossipCore

extension Mesh {
    /// A member as this one sees it.
    public struct Member: Hashable, Identifiable, Sendable {
        public enum State: Hashable, Sendable {
            case alive
            /// It missed a probe, or has not answered since this member started. Treat it as alive.
            case suspect
            case dead
            /// It said goodbye.
            case left

            var isLiving: Bool { self == .alive || self == .suspect }
        }

        public let id: NodeID
        public let name: String
        public let address: Address
        public internal(set) var state: State

        /// - Returns: nil for a forgotten member.
        init?(_ record: MemberRecord) {
            (id, name, address) = (record.id, record.name, record.gossip)
            switch record.state {
            case .alive: state = .alive
            case .suspect: state = .suspect
            case .dead: state = .dead
            case .left: state = .left
            case .forgotten: return nil
            }
        }
    }

    public enum Event: Hashable, Sendable {
        /// A member is new, or its state, name or address changed.
        case member(Member)
        /// A value changed. It is nil if it was removed.
        case value(key: String, [UInt8]?)
    }

    /// The events of a member. A reader that falls behind skips to the newest state of each member and key.
    public struct Events: AsyncSequence, Sendable {
        let board: MeshBoard

        public func makeAsyncIterator() -> Iterator { Iterator(board) }

        public final class Iterator: AsyncIteratorProtocol {
            private let board: MeshBoard
            private let reader: Int
            private var bell: AsyncStream<Void>.Iterator

            fileprivate init(_ board: MeshBoard) {
                let (rings, bell) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
                (self.board, reader, self.bell) = (board, board.addReader(bell), rings.makeAsyncIterator())
            }

            deinit { board.removeReader(reader) }

            public func next() async -> Event? {
                while !Task.isCancelled {
                    if let event = board.nextEvent(of: reader) { return event }
                    if await bell.next() == nil { return board.nextEvent(of: reader) }
                }
                return nil
            }
        }
    }
}
