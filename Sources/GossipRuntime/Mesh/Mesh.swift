public import FoundationEssentials
@_exported public import GossipCore
public import Logging
import NIOCore
import NIOPosix

/// One member of a mesh: it finds the others, notices when they die, and shares a map with them (docs/reference/swift-library.md).
///
/// It runs on a thread of its own until `leave` or `stop`, and can be used from any task.
public final class Mesh: Sendable {
    /// Bytes of UTF-8 in a key of the map.
    public static let keyBytesMax = 256
    /// Bytes in a value of the map. An entry travels in one datagram, with its signature.
    public static let valueBytesMax = 700

    /// This member's id, the hash of its signing key.
    public let id: NodeID

    private let board: MeshBoard
    private let mailbox: Mailbox<MeshMachine.Letter>
    /// Waits for the end of the node, and then frees its threads and its state directory.
    private let life: Task<Void, Never>

    /// Starts a member. It returns once the port is bound, and from then on keeps trying to reach its seeds.
    /// - Parameters:
    ///   - name: for people; 1 to 64 bytes.
    ///   - key: the secret that all members share.
    ///   - bind: the UDP address, such as `0.0.0.0:7946`. With port 0 the system chooses one.
    ///   - seeds: `host:port` of some members. The list may include this one.
    ///   - advertise: `host:port` at which the others reach this member, if that is not the bound address.
    ///   - stateDirectory: keeps the id, the members and the map between runs. Without it, each start is a new member.
    public static func join(
        name: String, key: GroupKey, bind: String, seeds: [String] = [], advertise: String? = nil,
        stateDirectory: String? = nil, timing: Timing = .lan, logger: Logger = Logger(label: "rollcall")
    ) async throws(MeshError) -> Mesh {
        let threads = MeshThreads()
        do {
            let plan = try MeshPlan(
                name: name, key: key, bind: bind, seeds: seeds, advertise: advertise,
                stateDirectory: stateDirectory,
                timing: timing)
            return try await Mesh(plan, threads, log: logger)
        } catch {
            await threads.stop()
            throw MeshError("\(error)")
        }
    }

    private init(_ plan: MeshPlan, _ threads: MeshThreads, log: Logger) async throws {
        let (wanted, state) = try await threads.disk.runIfActive {
            (try plan.socketAddress(), try plan.state(threads))
        }
        let channel: any Channel
        do {
            channel = try await GossipPort.bind(wanted, on: threads.loop.next()).get()
        } catch {
            throw MeshError(
                "Cannot bind \(wanted): \(GossipPort.reason(error)). Set bind to a free port of this host.")
        }
        let bound = wanted.withPort(UInt16(clamping: channel.localAddress?.port ?? 0))
        let choice = AddressChoice(bound, advertise: plan.advertise)
        let configuration = try plan.configuration(state.identity, choice)
        let first = Node(
            configuration: configuration, restored: state.identity.restored, now: Clocks.monotonic())
        let (board, mailbox) = (MeshBoard(first), Mailbox<MeshMachine.Letter>())
        let addresses = AddressWatch(
            choice, advertised: configuration.gossip, seeds: plan.seeds, founder: nil,
            settingNames: ("seeds", "advertise"), mailbox: mailbox, log: log
        ) {
            board.members.filter { $0.id != configuration.id }.map { ($0.address, $0.state.isLiving) }
        }
        let node = try await RunningNode(
            channel: channel, bound: bound, mailbox: mailbox, disk: state.disk, log: log
        ) {
            MeshMachine(first, restored: state.identity.restored, board: board, log: log) {
                addresses.resolveSeeds()
            }
        }
        (id, self.board, self.mailbox) = (configuration.id, board, mailbox)
        life = Task { [disk = state.disk, directory = state.directory] in
            do {
                try await node.waitForEnd()
            } catch {
                log.error("\(error)")
                board.failure = MeshError("\(error)")
                if case Failure.copy(let original) = error { try? directory?.markAsCopy(of: original) }
            }
            await node.stop()
            if await disk?.close() == false {
                log.error("the last changes could not be saved in the state directory")
            }
            await threads.stop()
            directory?.unlock()
            board.close()
        }
    }

    /// The address at which the others reach this member. Its text is a seed for them.
    public var address: Address { board.ownAddress }

    /// All members, ordered by id. They include this one, and those that died or left lately.
    public var members: [Member] { board.members }

    /// Whether this member has compared its map with another's and lacks nothing, or knows of nobody to ask.
    public var isSynchronised: Bool { board.isSynchronised }

    /// Why this member stopped by itself, as it does if its state directory is a copy of a running member's.
    public var failure: MeshError? { board.failure }

    /// The present members and values, and then each change. Every loop over it starts anew, and ends with this member.
    public var events: Events { Events(board: board) }

    /// This member's copy of the map.
    public var values: [String: [UInt8]] { board.values }

    public func value(for key: String) -> [UInt8]? { board.value(for: key) }

    /// Writes to the map. It returns when this member has the value, on disk if there is a state directory; the others
    /// follow. Of concurrent writes to a key, the same one wins everywhere.
    public func set(_ value: some Sequence<UInt8>, for key: String) async throws(MeshError) {
        try await write(SharedValue(key: key, value: Array(value)))
    }

    public func removeValue(for key: String) async throws(MeshError) {
        try await write(SharedValue(key: key, value: nil))
    }

    /// Waits up to 10 s until another member has this one's writes, then says goodbye for up to 2 s, and stops. The others
    /// list this member as `left`.
    /// - Returns: false if it is not known that another member has all of these writes.
    @discardableResult
    public func leave() async -> Bool {
        mailbox.post(.leave)
        await life.value
        return board.areWritesShared
    }

    /// Stops without a goodbye, as a crash would. The others list this member as `dead`.
    public func stop() async {
        mailbox.post(.stop)
        await life.value
    }

    private func write(_ shared: SharedValue) async throws(MeshError) {
        try shared.check()
        let result = await withCheckedContinuation { reply in
            let letter = MeshMachine.Letter.write(shared) { reply.resume(returning: $0) }
            if !mailbox.post(letter) { letter.cancel() }
        }
        if case .failure(let error) = result { throw failure ?? error }
    }
}

/// Why a call of `Mesh` failed. Its text says what to do.
public struct MeshError: LocalizedError, CustomStringConvertible {
    public let description: String

    public var errorDescription: String? { description }

    init(_ description: String) { self.description = description }
}
