import GossipCore
import OrderedCollections
import Synchronization

/// The members and values of a `Mesh` for readers on any thread, and the events that each reader has yet to take.
final class MeshBoard: Sendable {
    /// Keys count by their bytes. Swift would take some different ones as equal (NFC, NFD).
    private enum Subject: Hashable {
        case member(NodeID)
        case value([UInt8])
    }

    private struct Reader {
        /// Only the newest event of each subject, so a slow reader costs bounded memory. The order is that of the changes.
        var waiting: OrderedSet<Subject> = []
        var events: [Subject: Mesh.Event] = [:]
        /// The next ones to take, last first.
        var taken: [Mesh.Event] = []
        /// The waiting keys for which this reader knows no value.
        var unknown: Set<Subject> = []
        var trimsAbove = MapLimits().keysMax
        let bell: AsyncStream<Void>.Continuation

        mutating func add(_ event: Mesh.Event, about subject: Subject, isNew: Bool = false) {
            if waiting.append(subject).inserted, isNew { unknown.insert(subject) }
            events[subject] = event
            if waiting.count > trimsAbove { trim() }
            bell.yield()
        }

        /// Skips the keys that came and went unread. There is no limit to their number.
        private mutating func trim() {
            let gone = unknown.filter { if case .value(_, nil) = events[$0] { true } else { false } }
            for subject in gone { events[subject] = nil }
            unknown.subtract(gone)
            waiting.removeAll(where: gone.contains)
            trimsAbove = max(trimsAbove, 2 * waiting.count)
        }

        mutating func next() -> Mesh.Event? {
            if taken.isEmpty {
                taken = waiting.reversed().compactMap { events[$0] }
                (waiting, events, unknown) = ([], [:], [])
            }
            return taken.popLast()
        }
    }

    private struct State {
        var members: [NodeID: Mesh.Member] = [:]
        var values: [[UInt8]: [UInt8]] = [:]
        var ownAddress: Address
        var isSynchronised: Bool
        var areWritesShared = true
        var failure: MeshError?
        var readers: [Int: Reader] = [:]
        var readerCount = 0
        var isClosed = false

        mutating func tell(_ event: Mesh.Event, about subject: Subject, isNew: Bool = false) {
            // A loop over the dictionary itself would copy the queue of each reader.
            for reader in Array(readers.keys) {
                readers[reader]?.add(event, about: subject, isNew: isNew)
            }
        }

        var sortedMembers: [Mesh.Member] { members.values.sorted { $0.id < $1.id } }

        var sortedValues: [(key: String, value: [UInt8])] {
            values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
                .map { (String(decoding: $0, as: UTF8.self), $1) }
        }
    }

    private let own: NodeID
    private let state: Mutex<State>

    init(_ node: Node) {
        own = node.own.id
        state = Mutex(State(ownAddress: node.own.gossip, isSynchronised: node.isSynchronised))
        for member in node.members { take(member.record) }
        for shared in node.entries(in: SharedValue.space).compactMap(SharedValue.init) { take(shared) }
    }

    var ownAddress: Address { state.withLock { $0.ownAddress } }

    var members: [Mesh.Member] { state.withLock { $0.sortedMembers } }

    var values: [String: [UInt8]] { Dictionary(state.withLock { $0.sortedValues }) { first, _ in first } }

    func value(for key: String) -> [UInt8]? { state.withLock { $0.values[Array(key.utf8)] } }

    var isSynchronised: Bool {
        get { state.withLock { $0.isSynchronised } }
        set { state.withLock { $0.isSynchronised = newValue } }
    }

    var areWritesShared: Bool {
        get { state.withLock { $0.areWritesShared } }
        set { state.withLock { $0.areWritesShared = newValue } }
    }

    var failure: MeshError? {
        get { state.withLock { $0.failure } }
        set { state.withLock { $0.failure = newValue } }
    }

    // MARK: Changes

    func take(_ record: MemberRecord) {
        guard let member = Mesh.Member(record) else { return drop(record.id) }
        state.withLock { state in
            if member.id == own { state.ownAddress = member.address }
            guard state.members.updateValue(member, forKey: member.id) != member else { return }
            state.tell(.member(member), about: .member(member.id))
        }
    }

    func drop(_ id: NodeID) {
        state.withLock { state in
            // Readers must not go on taking it for alive.
            guard var member = state.members.removeValue(forKey: id), member.state.isLiving else { return }
            member.state = .dead
            state.tell(.member(member), about: .member(id))
        }
    }

    func take(_ shared: SharedValue) {
        let key = Array(shared.key.utf8)
        state.withLock { state in
            let former = exchange(&state.values[key], with: shared.value)
            guard former != shared.value else { return }
            state.tell(.value(key: shared.key, shared.value), about: .value(key), isNew: former == nil)
        }
    }

    /// The node has ended. Readers get what waits, and then the end.
    func close() {
        state.withLock { state in
            state.isClosed = true
            if state.members[own]?.state == .alive { state.members[own]?.state = .dead }
            for reader in state.readers.values { reader.bell.finish() }
        }
    }

    // MARK: Readers

    /// Adds a reader, which first gets the present members and values.
    /// - Parameter bell: rings when an event waits.
    func addReader(_ bell: AsyncStream<Void>.Continuation) -> Int {
        state.withLock { state in
            var reader = Reader(bell: bell)
            for member in state.sortedMembers { reader.add(.member(member), about: .member(member.id)) }
            for (key, value) in state.sortedValues {
                reader.add(.value(key: key, value), about: .value(Array(key.utf8)))
            }
            if state.isClosed { bell.finish() }
            state.readerCount += 1
            state.readers[state.readerCount] = reader
            return state.readerCount
        }
    }

    func nextEvent(of reader: Int) -> Mesh.Event? { state.withLock { $0.readers[reader]?.next() } }

    func removeReader(_ reader: Int) { state.withLock { $0.readers[reader] = nil } }
}
