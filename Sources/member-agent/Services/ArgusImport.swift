import AgentSettings
import GossipRuntime
import Integrations
import Logging
import Membership
import Synchronization
import ViewerHTTP

/// Imports the numbers in `ARGUS_FLEET_STATE` once. The voters give out numbers in order, so registrations at this node
/// wait until it is done. After an interruption, the next start continues.
final class ArgusImport: Sendable {
    private let path: String
    private let numbers: ArgusNumbers
    private let markPath: String
    private let log: Logger
    private let isOver = Atomic(false)

    private static let pause = Duration.milliseconds(50)
    /// Less than the timeout of Argus's bots.
    private static let patience = Duration.seconds(4)

    /// - Returns: nil if there is nothing to import.
    /// - Throws: if a new node cannot read the file, because its bots would lose their numbers.
    init?(_ settings: RunSettings, log: Logger) throws(Failure) {
        let markPath = settings.stateDirectory + "/argus-imported"
        guard let path = settings.argusStateFile, FileAccess.exists(path), !FileAccess.exists(markPath) else {
            return nil
        }
        do { numbers = try ArgusNumbers(path: path) } catch {
            guard ArgusSettings.hasState(settings.stateDirectory) else {
                throw .failed("\(error) To start without its numbers, move the file away.")
            }
            log.warning("Argus's numbers were not imported", metadata: ["reason": "\(error)"])
            return nil
        }
        self.path = path
        self.markPath = markPath
        self.log = log
    }

    var isRunning: Bool { !isOver.load(ordering: .acquiring) }

    /// Waits a few seconds for the end of the import.
    /// - Returns: whether it is over.
    func wait() async -> Bool {
        let deadline = ContinuousClock.now + Self.patience
        while !isOver.load(ordering: .acquiring) {
            guard ContinuousClock.now < deadline, (try? await Task.sleep(for: Self.pause)) != nil else {
                return false
            }
        }
        return true
    }

    func run(on node: AgentNodeService) async {
        log.notice("importing Argus's numbers", metadata: ["path": "\(path)"])
        do {
            try await reserveAll(node)
            for identity in numbers.homeless {
                log.warning(
                    "a cluster gets a new number: another one has its old one",
                    metadata: ["identity": "\(identity)"])
            }
            try FileAccess.writeSecret([], to: markPath)
            log.notice("imported Argus's numbers", metadata: ["numbers": "\(numbers.count)"])
        } catch is CancellationError {
            return
        } catch {
            log.error(
                "cannot finish the import of Argus's numbers",
                metadata: ["path": "\(path)", "reason": "\(error)"])
        }
        isOver.store(true, ordering: .releasing)
    }

    private func reserveAll(_ node: AgentNodeService) async throws {
        while !node.picture.status.hasMajority { try await Task.sleep(for: Self.pause) }
        try checkConflicts(node.picture)
        for slot in numbers.slots {
            let number = try await reserve(slot, node)
            if slot.identity == nil {
                _ = await node.ask(Answer.Forget.self, { .forgetCluster($0.id, identity: slot.holder) })
            }
            guard number == slot.number else { throw slot.conflict }
        }
    }

    /// A mesh that has given out these numbers differently stays as it is.
    private func checkConflicts(_ picture: FleetPicture) throws(Failure) {
        let slots = Dictionary(grouping: numbers.slots) { Array($0.fleet.utf8) }
        for cluster in picture.fleets.flatMap(\.clusters) {
            guard let number = cluster.number.map({ Int($0.value) }),
                var slot = slots[Array(cluster.fleet.utf8)]?.first(where: { $0.number >= number })
            else { continue }
            // It may be one of the unused numbers before the slot's own.
            slot.number = number
            if slot.holder != cluster.identity { throw slot.conflict }
        }
    }

    private func reserve(_ slot: ArgusNumbers.Slot, _ node: AgentNodeService) async throws -> Int {
        var registration = Registration(
            identity: slot.holder, fleet: slot.fleet, version: slot.version, scrapeTarget: slot.scrapeTarget,
            lease: nil)
        (registration.isReservation, registration.unused) = (true, slot.unused)
        while true {
            switch await node.register(registration) {
            case .numbered(let number, _): return Int(number.value)
            case .pending, .notDurable: try await Task.sleep(for: Self.pause)
            case .capReached: throw Failure.failed("The file has more clusters than --max-clusters allows.")
            case .leasedToAnother: throw slot.conflict
            case nil: throw CancellationError()
            }
        }
    }
}
