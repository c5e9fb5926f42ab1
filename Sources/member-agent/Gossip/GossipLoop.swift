import AgentClient
import AgentSettings
import GossipCore
import GossipRuntime
import Integrations
import Logging
import Membership
import NIOCore
import NIOPosix
import Operations
import Synchronization
import ViewerHTTP

/// The gossip of a running node: its roster on an event loop, and what other threads share with it.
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

    let mailbox: Mailbox<Letter>
    let pictures: PictureBox
    let chronicle: Chronicle
    let known: KnownClusters
    let pulse: Pulse
    let keys: SharedKeys
    let looks = LookClock()
    /// For the `HistoryService`, with their senders. It drops what does not fit, as the network may.
    let historyMessages: AsyncStream<(NodeID, [UInt8])>
    let node: RunningNode<RosterMachine>

    /// - Parameters:
    ///   - channel: bound by `GossipPort`.
    ///   - directory: the path of the state directory, for changed group keys.
    ///   - web: the client for Discord.
    init(
        _ plan: Plan, channel: any Channel, store: StoreWriter, directory: String, loops: AgentLoops,
        web: WebClient, log: Logger
    ) async throws {
        let (loop, mailbox, known) = (channel.eventLoop, Mailbox<Letter>(), KnownClusters())
        let history = AsyncStream<(NodeID, [UInt8])>.makeStream(bufferingPolicy: .bufferingOldest(512))
        let asker = DiscordAsker(
            applications: plan.applications, address: plan.discord, client: web, tell: { mailbox.tell($0) },
            log: log)
        var roster = Roster(
            settings: plan.settings, configuration: plan.configuration, restored: plan.restored,
            now: Clocks.monotonic())
        var judge = Judge()
        let keys = SharedKeys(plan.configuration.keyring)
        self.keys = keys
        let pictures = PictureBox(judge.assess(roster.picture(at: Clocks.monotonic(), wall: Clocks.wall())))
        chronicle = Chronicle(pictures.assessment)
        let addresses = AddressWatch(
            AddressChoice(plan.bound, advertise: plan.advertise), advertised: plan.configuration.gossip,
            seeds: plan.seeds, founder: plan.founder,
            settingNames: (Setting.join.flag, Setting.advertise.flag),
            mailbox: mailbox, log: log
        ) { [own = plan.configuration.id] in
            pictures.current.members.map(\.record).filter { $0.id != own }.map {
                ($0.gossip, !$0.state.isGone)
            }
        }
        let services = RosterMachine.Services(
            pictures: pictures, known: known, addresses: addresses, http: plan.http,
            askDiscord: { asker.ask($0) },
            keepKeys: { keyring in
                loops.disk.submit { _ in
                    do {
                        try RotatedKeys.write(keyring, in: directory)
                        keys.keyring.withLock { $0 = keyring }
                        mailbox.tell(.keyring(keyring))
                    } catch {
                        log.error("cannot store the new group key", metadata: ["reason": "\(error)"])
                    }
                }
            },
            historyMessages: history.continuation)
        node = try await RunningNode(
            channel: channel, bound: plan.bound, mailbox: mailbox, disk: store, log: log
        ) {
            [roster, judge, founder = plan.founder] in
            RosterMachine(
                roster: roster, judge: judge, loop: loop, services: services, founder: founder, log: log)
        }
        (self.mailbox, self.pictures, self.known, historyMessages) = (
            mailbox, pictures, known, history.stream
        )
        pulse = Pulse(on: loop, store: store, mailbox: mailbox)
    }

    /// The newest assessment, and the changes since the reader's last call.
    func changes(for reader: Chronicle.Subscription) -> ChangeStream.Batch {
        chronicle.read(reader, upTo: pictures.assessment)
    }

    /// Closes the socket and ends all open requests.
    func stop() async {
        pulse.stop()
        await node.stop()
    }
}
