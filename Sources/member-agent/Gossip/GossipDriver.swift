import GossipCore
import Logging
import Membership
import NIOCore
import Sharding

/// Runs the roster on an event loop: passes datagrams, requests, commits and the time to it, and carries out its
/// outbox. Everything happens on this loop, so the roster needs no lock.
final class GossipDriver {
    /// The services that the driver uses. None of them blocks the loop.
    struct Services {
        var disk: StoreWriter
        var mailbox: Mailbox
        var pictures: PictureBox
        var known: KnownClusters
        /// Looks up the addresses of the seeds and posts them to the mailbox.
        var resolveSeeds: () -> Void
        /// Asks Discord about an application and posts the answer to the mailbox.
        var askDiscord: (ApplicationID) -> Void
        /// Stores group keys, and posts them to the mailbox.
        var keepKeys: (Keyring) -> Void
        var historyMessages: AsyncStream<(NodeID, [UInt8])>.Continuation
        /// Called when the node has said goodbye, or must not go on.
        var end: (Result<Void, any Error>) -> Void
    }

    private let loop: any EventLoop
    private let log: Logger
    /// nil while no port is bound.
    private var socket: GossipSocket?
    private var channel: (any Channel)?
    private var bound: Address?
    private var isStopped = false
    private var roster: Roster
    private var outbox = RosterOutbox()
    private var persist: [PersistRequest] = []
    private var letters: [Mailbox.Letter] = []
    private var mailOpenedAt = Instant.zero
    private var requests = OpenRequests()
    /// Answers that wait for the next picture, so that a client that then reads the view sees its own change.
    private var answersAwaitingPicture: [() -> Void] = []
    private var alarm: (at: Instant, task: Scheduled<Void>)?
    private var pictureTask: (at: Instant, task: Scheduled<Void>)?
    private var pictureAt = Instant.zero
    private var pictureCost = Instant.Span.zero
    private var reporter: ChangeReporter
    private let services: Services
    /// The host that founds the voters if there are none; nil if `--bootstrap-expect` says who does.
    private let founder: Endpoint?

    /// Building pictures of news may take at most a two-hundredth of the loop's time, with one picture a second at least.
    static let picturePeriodMin = Instant.Span.milliseconds(5)
    static let picturePeriodMax = Instant.Span.seconds(1)
    static let pictureCostFactor = 200
    /// Without news, little changes that anybody sees at once.
    static let picturePeriodWithoutNews = Instant.Span.seconds(1)
    /// How long an answer waits for its picture at most.
    static let answerDelayMax = Instant.Span.milliseconds(200)

    /// The least time between two reads of the mailbox, so that letters are handled in batches.
    static let mailPeriodMin = Instant.Span.milliseconds(1)

    init(roster: Roster, loop: any EventLoop, services: Services, founder: Endpoint?, log: Logger) {
        self.roster = roster
        self.founder = founder
        self.loop = loop
        self.services = services
        self.log = log
        let own = roster.node.configuration
        self.reporter = ChangeReporter(
            log: log, applications: roster.settings.applications, own: (own.id, own.name),
            runsWithoutMajority: roster.settings.shardTerms.runsWithoutMajority)
    }

    /// Starts the roster. From then on it sets its own deadlines.
    func start() {
        loop.preconditionInEventLoop()
        handle(.gossip(.wake))
        finish()
        loop.assumeIsolated().scheduleTask(in: Self.reminderDelay) {
            guard !self.isStopped else { return }
            self.reporter.remind(
                self.roster.node.voting, founder: self.founder,
                expected: self.roster.node.configuration.voting?.bootstrapExpect ?? 0)
        }
    }

    /// By then the node has found its mesh, if there is one.
    private static let reminderDelay = TimeAmount.seconds(10)

    /// Handles all letters in the mailbox. If the last call was less than `mailPeriodMin` ago, it waits: waking the thread
    /// for each of many heartbeats would cost more than the heartbeats.
    func openMail() {
        let now = Clocks.monotonic()
        let next = mailOpenedAt + Self.mailPeriodMin
        guard next <= now else {
            loop.assumeIsolated().scheduleTask(in: .nanoseconds((next - now).nanoseconds)) { self.openMail() }
            return
        }
        mailOpenedAt = now
        services.mailbox.take(emptied: &letters)
        for letter in letters { read(letter) }
        letters.removeAll(keepingCapacity: true)
        finish()
    }

    /// Submits persist requests and sets the timers. Call it after a batch of inputs.
    func finish() {
        if !persist.isEmpty {
            services.disk.submit(persist)
            persist.removeAll()
        }
        setAlarm()
        schedulePicture()
    }

    /// Stops the timers, closes the socket and ends all open requests.
    func stop() {
        isStopped = true
        channel?.close(promise: nil)
        alarm?.task.cancel()
        pictureTask?.task.cancel()
        endRequests()
    }

    /// Ends all waiting requests without an answer, and closes the mailbox for new ones.
    private func endRequests() {
        sendAnswersAwaitingPicture()
        services.mailbox.close()
        var unread: [Mailbox.Letter] = []
        services.mailbox.take(emptied: &unread)
        for letter in unread { letter.cancel() }
        requests.cancelAll()
    }

    private func read(_ letter: Mailbox.Letter) {
        switch letter {
        case .register(let registration, let reply):
            let secret = LeaseSecret(random: SecureRandom.bytes(LeaseSecret.byteCount))
            handle(.register(requests.open(for: .register(reply)), registration, secret: secret))
        case .heartbeat(let heartbeat, let reply):
            let request = requests.open(for: .heartbeat(ClusterIdentity(heartbeat.identity), reply))
            handle(.heartbeat(request, heartbeat))
        case .forget(let name, let reply):
            handle(.forget(requests.open(for: .forget(reply)), name: name))
        case .forgetCluster(let identity, let reply):
            handle(.forgetCluster(requests.open(for: .forget(reply)), identity: identity))
        case .shard(let request, let reply):
            let fresh = SessionID(Clocks.wall(), random: SecureRandom.bytes(SessionID.randomByteCount))
            handle(.shard(requests.open(for: .shard(reply)), request, fresh: fresh))
        case .look(let subject, let reply):
            handle(.look(requests.open(for: .look(reply)), subject))
        case .discord(let application, let info):
            handle(.discord(application, info))
        case .tokenRefused(let application):
            handle(.tokenRefused(application))
        case .scraped(let values):
            handle(.scraped(values))
        case .prometheus(let status):
            handle(.prometheus(status))
        case .refusals(let refusals):
            reporter.report(refusals)
            handle(.refusals(refusals))
        case .weakSecrets(let secrets):
            handle(.weakSecrets(secrets))
        case .diskError(let error):
            handle(.diskError(error))
        case .diskDelay(let delay):
            handle(.diskDelay(delay))
        case .advertise(let gossip, let http):
            handle(.advertise(gossip, http: http))
        case .webhookFailures(let failures):
            handle(.webhookFailures(failures))
        case .drain:
            handle(.drain)
        case .undrain:
            handle(.undrain)
        case .leadRestart(let application, let state):
            handle(.leadRestart(application, state))
        case .clusterIdle(let identity, let isIdle):
            handle(.clusterIdle(identity: identity, isIdle))
        case .history(let target, let message):
            handle(.history(to: target, message))
        case .prepareStop(let isForGood, let reply):
            handle(.prepareStop(requests.open(for: .stop(reply)), isForGood: isForGood))
        case .keyring(let keyring):
            handle(.keyring(keyring))
        case .rotateKey(let names, let reply):
            guard let key = GroupKey(bytes: SecureRandom.bytes(GroupKey.byteCount)) else {
                return letter.cancel()
            }
            handle(.rotateKey(requests.open(for: .rotation(reply)), key, without: names))
        case .admit(let names, let reply):
            handle(.admit(requests.open(for: .admission(reply)), names: names))
        case .beAdmitted(let proof, let reply):
            handle(.beAdmitted(requests.open(for: .admission(reply)), proof: proof))
        case .persisted(let tokens):
            for token in tokens { handle(.gossip(.persisted(token))) }
        case .seeds(let addresses, let isFirstSeed):
            handle(.gossip(.command(.seeds(addresses, isFirstSeed: isFirstSeed))))
        case .leave:
            handle(.leave)
        }
    }

    /// Passes an input to the roster, and carries out its outbox. Call `finish` after a batch of inputs.
    func handle(_ input: RosterInput) {
        roster.handle(input, at: Clocks.monotonic(), wall: Clocks.wall(), into: &outbox)
        defer { outbox.removeAll() }
        if let socket, !outbox.gossip.datagrams.isEmpty { socket.send(outbox.gossip) }
        if !outbox.gossip.persist.isEmpty { persist.append(contentsOf: outbox.gossip.persist) }
        for (request, answer) in outbox.answers { deliver(answer, to: request) }
        for change in outbox.changes {
            reporter.report(change)
            switch change {
            case .resolveSeeds: services.resolveSeeds()
            case .discordIsDue(let application): services.askDiscord(application)
            case .keyring(let keyring): services.keepKeys(keyring)
            case .history(let sender, let message): services.historyMessages.yield((sender, message))
            case .startedOver:
                requests.cancelAll()
                services.known.removeAll()
            case .cloned(let address, isLater: true):
                stop()
                services.end(.failure(Failure.copy(of: "\(address)")))
            case .left:
                endRequests()
                services.end(.success(()))
            default: break
            }
        }
    }

    private func deliver(_ answer: Answer, to request: RequestID) {
        guard let client = requests.close(request) else { return }
        switch (client, answer) {
        case (.heartbeat(let identity, let reply), .heartbeat(let answer)):
            if let identity {
                // If leases are required, the roster must check each heartbeat.
                if answer == .accepted, reply != nil, !roster.settings.requireLease {
                    services.known.insert(identity)
                } else if answer != .accepted {
                    services.known.remove(identity)
                }
            }
            reply?.resume(returning: answer)
        case (.register(let reply), .register(let answer)):
            // Only a reservation has no lease. An import makes thousands in a row, and reads no view.
            if case .numbered(_, lease: "") = answer { return reply.resume(returning: answer) }
            answersAwaitingPicture.append { reply.resume(returning: answer) }
        case (.shard(let reply), .shard(let answer)):
            reply.resume(returning: answer)
        case (.look(let reply), .look(let answer)):
            if let reply { answersAwaitingPicture.append { reply.resume(returning: answer) } }
        case (.rotation(let reply), .rotation(let answer)):
            reply.resume(returning: answer)
        case (.admission(let reply), .admission(let answer)):
            answersAwaitingPicture.append { reply.resume(returning: answer) }
        case (.stop(let reply), .mayStop(let answer)):
            answersAwaitingPicture.append { reply.resume(returning: answer) }
        case (.forget(let reply), .forget(let answer)):
            answersAwaitingPicture.append { reply.resume(returning: answer) }
        default:
            preconditionFailure("the roster sent an answer of the wrong type")
        }
    }
}

// The socket.
extension GossipDriver {
    static let rebindDelay = TimeAmount.seconds(1)

    /// Uses a channel that `GossipPort` bound.
    /// - Parameter bound: the address to bind again if the channel closes.
    func attach(_ channel: any Channel, bound: Address) throws {
        let socket = try channel.pipeline.syncOperations.handler(type: GossipSocket.self)
        try socket.attach(self, channel: channel)
        self.socket = socket
        self.channel = channel
        self.bound = bound
    }

    func closeSocket() { channel?.close(promise: nil) }

    /// Binds the socket again, and retries until that works: without a socket the node is dead to its peers.
    func socketClosed() {
        socket = nil
        channel = nil
        guard !isStopped, let bound else { return }
        log.error("the gossip socket closed; binding it again", metadata: ["address": "\(bound)"])
        rebind(bound)
    }

    private func rebind(_ address: Address) {
        loop.assumeIsolated().scheduleTask(in: Self.rebindDelay) {
            guard !self.isStopped else { return }
            GossipPort.bind(address, on: self.loop).assumeIsolated().whenComplete { result in
                do {
                    try self.attach(result.get(), bound: address)
                } catch {
                    self.rebind(address)
                }
            }
        }
    }
}

// Timers.
extension GossipDriver {
    /// Sets the timer for the next deadline. If the deadline moved to a later time, the old timer stays: it fires early,
    /// finds nothing due and sets a new one. That is cheaper than replacing it each time.
    private func setAlarm() {
        guard let deadline = Self.nextDeadline(of: &roster) else { return }
        if let alarm, alarm.at <= deadline { return }
        alarm?.task.cancel()
        let delay = max(.zero, deadline - Clocks.monotonic())
        let task = loop.assumeIsolated().scheduleTask(in: .nanoseconds(delay.nanoseconds)) { self.ring() }
        alarm = (deadline, task)
    }

    private func ring() {
        alarm = nil
        if let deadline = Self.nextDeadline(of: &roster), deadline <= Clocks.monotonic() {
            handle(.gossip(.wake))
        }
        finish()
    }

    /// Reads the deadline in place: a read through `self` would copy the whole roster.
    @inline(never)
    private static func nextDeadline(of roster: inout Roster) -> Instant? { roster.nextDeadline }

    private func schedulePicture() {
        let share = min(pictureCost, Self.picturePeriodMax) * Self.pictureCostFactor
        var pause = min(max(share, Self.picturePeriodMin), Self.picturePeriodMax)
        if !answersAwaitingPicture.isEmpty {
            pause = min(pause, Self.answerDelayMax)
        } else if !Self.hasNews(&roster) {
            pause = max(pause, Self.picturePeriodWithoutNews)
        }
        let at = pictureAt + pause
        if let pictureTask, pictureTask.at <= at { return }
        pictureTask?.task.cancel()
        let delay = max(.zero, at - Clocks.monotonic())
        let task = loop.assumeIsolated().scheduleTask(in: .nanoseconds(delay.nanoseconds)) {
            self.buildPicture()
        }
        pictureTask = (at, task)
    }

    /// Read in place, like the deadline.
    @inline(never)
    private static func hasNews(_ roster: inout Roster) -> Bool { roster.hasNews }

    private func buildPicture() {
        pictureTask = nil
        let start = Clocks.monotonic()
        services.pictures.current = roster.picture(at: start, wall: Clocks.wall())
        pictureAt = Clocks.monotonic()
        pictureCost = pictureAt - start
        sendAnswersAwaitingPicture()
    }

    private func sendAnswersAwaitingPicture() {
        for tell in answersAwaitingPicture { tell() }
        answersAwaitingPicture.removeAll(keepingCapacity: true)
    }
}
