import GossipCore
import Logging
import Membership
import NIOCore
import NIOPosix

/// The gossip of a running node: its event loop with the driver, the socket and the mailbox. It can be used from any
/// thread.
final class GossipLoop: Sendable {
    /// The settings and the stored state for a start.
    struct Plan: Sendable {
        var settings: Settings
        var configuration: Configuration
        var restored: Restored
        /// The address to bind again if the socket closes.
        var bound: Address
        /// The bound address of the HTTP server.
        var http: Address
        var advertise: Endpoint?
        var seeds: [Endpoint]
        /// The host that founds the voters if there are none (`RunSettings.founder`).
        var founder: Endpoint?
        /// The applications with their bot tokens, and the URL of Discord's API.
        var applications: [ShardSettings.Application]
        var discord: WebAddress
    }

    let mailbox: Mailbox
    let pictures: PictureBox
    let known: KnownClusters
    let pulse: Pulse
    let looks = LookClock()
    /// For the `HistoryService`, with their senders. It drops what does not fit, as the network may.
    let historyMessages: AsyncStream<(NodeID, [UInt8])>
    /// Ends with the node: when it has said goodbye, or with a `Failure` if it must not go on.
    private let end: EventLoopPromise<Void>
    private let loop: any EventLoop
    private let driver: NIOLoopBound<GossipDriver>

    /// - Parameters:
    ///   - channel: bound by `GossipPort`.
    ///   - directory: the path of the state directory, for changed group keys.
    ///   - web: the client for Discord.
    static func start(
        _ plan: Plan, channel: any Channel, store: StoreWriter, directory: String, loops: AgentLoops,
        web: WebClient, log: Logger
    ) async throws -> GossipLoop {
        let loop = channel.eventLoop
        let mailbox = Mailbox()
        store.open(.reporting(to: mailbox, log: log))
        let known = KnownClusters()
        let history = AsyncStream<(NodeID, [UInt8])>.makeStream(bufferingPolicy: .bufferingOldest(512))
        let end = loop.makePromise(of: Void.self)
        let asker = DiscordAsker(
            applications: plan.applications, address: plan.discord, client: web, mailbox: mailbox, log: log)
        let (driver, pictures) = try await loop.submit {
            var roster = Roster(
                settings: plan.settings, configuration: plan.configuration, restored: plan.restored,
                now: Clocks.monotonic())
            let pictures = PictureBox(roster.picture(at: Clocks.monotonic(), wall: Clocks.wall()))
            let addresses = AddressWatch(plan, mailbox: mailbox, pictures: pictures, log: log)
            let services = GossipDriver.Services(
                disk: store, mailbox: mailbox, pictures: pictures, known: known,
                resolveSeeds: { addresses.resolveSeeds() }, askDiscord: { asker.ask($0) },
                keepKeys: { keyring in
                    loops.disk.submit { _ in
                        do {
                            try RotatedKeys.write(keyring, in: directory)
                            mailbox.post(.keyring(keyring))
                        } catch {
                            log.error("cannot store the new group key", metadata: ["reason": "\(error)"])
                        }
                    }
                },
                historyMessages: history.continuation, end: { end.completeWith($0) })
            let driver = GossipDriver(
                roster: roster, loop: loop, services: services, founder: plan.founder, log: log)
            try driver.attach(channel, bound: plan.bound)
            return (NIOLoopBound(driver, eventLoop: loop), pictures)
        }.get()
        let gossip = GossipLoop(
            mailbox: mailbox, pictures: pictures, known: known,
            pulse: Pulse(on: loop, store: store, mailbox: mailbox), historyMessages: history.stream, end: end,
            loop: loop, driver: driver)
        mailbox.open { loop.execute { driver.value.openMail() } }
        try await loop.submit { driver.value.start() }.get()
        return gossip
    }

    private init(
        mailbox: Mailbox, pictures: PictureBox, known: KnownClusters, pulse: Pulse,
        historyMessages: AsyncStream<(NodeID, [UInt8])>,
        end: EventLoopPromise<Void>,
        loop: any EventLoop, driver: NIOLoopBound<GossipDriver>
    ) {
        self.mailbox = mailbox
        self.pictures = pictures
        self.known = known
        self.pulse = pulse
        self.historyMessages = historyMessages
        self.end = end
        self.loop = loop
        self.driver = driver
    }

    /// Waits until the node has said goodbye.
    /// - Throws: a `Failure` if it ended for another reason.
    func waitForEnd() async throws { try await end.futureResult.get() }

    /// Says goodbye to the other nodes, which takes at most `timeout`.
    func leave(within timeout: TimeAmount) {
        mailbox.post(.leave)
        loop.scheduleTask(in: timeout) { self.end.succeed() }
    }

    /// Closes the socket, as the system might do. The driver binds it again.
    func closeSocket() async throws {
        try await loop.submit { self.driver.value.closeSocket() }.get()
    }

    /// Closes the socket and ends all open requests.
    func stop() async {
        pulse.stop()
        try? await loop.submit { self.driver.value.stop() }.get()
    }
}

extension StoreWriter.Callbacks {
    /// Reports commits to the roster and errors to the log.
    fileprivate static func reporting(to mailbox: Mailbox, log: Logger) -> StoreWriter.Callbacks {
        StoreWriter.Callbacks(
            committed: { mailbox.post(.persisted($0)) },
            troubled: { error in
                mailbox.post(.diskError(error.map { "\($0)" }))
                if let error {
                    log.error(
                        "cannot write to the state directory; registrations fail until this works again",
                        metadata: ["reason": "\(error)"])
                } else {
                    log.notice("writing to the state directory works again")
                }
            })
    }
}
