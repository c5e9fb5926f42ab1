import GossipCore
import Logging
import NIOCore

/// Runs a state machine on an event loop: passes datagrams, letters and the time to it, sends its datagrams, and has its
/// changes stored. Everything happens on this loop, so the machine needs no lock.
final class Driver<Machine: StateMachine>: DatagramReceiver {
    private let machine: Machine
    private let loop: any EventLoop
    private let mailbox: Mailbox<Machine.Letter>
    /// Without a disk, a change counts as stored at once.
    private let disk: StoreWriter?
    private let end: EventLoopPromise<Void>
    private let log: Logger
    /// nil while no port is bound.
    private var socket: GossipSocket?
    private var channel: (any Channel)?
    private var bound: Address?
    private var isStopped = false
    private var outbox = Outbox()
    private var persist: [PersistRequest] = []
    private var letters: [Machine.Letter] = []
    private var mailOpenedAt = Instant.zero
    private var alarm: (at: Instant, task: Scheduled<Void>)?

    /// The least time between two reads of the mailbox, so that letters are handled in batches.
    private static var mailPeriodMin: Instant.Span { .milliseconds(1) }

    init(
        _ machine: Machine, loop: any EventLoop, mailbox: Mailbox<Machine.Letter>, disk: StoreWriter?,
        end: EventLoopPromise<Void>, log: Logger
    ) {
        self.machine = machine
        self.loop = loop
        self.mailbox = mailbox
        self.disk = disk
        self.end = end
        self.log = log
    }

    /// Passes an input to the machine, and carries out its outbox. Call `finish` after a batch of inputs.
    func handle(_ input: Input) {
        machine.handle(input, into: &outbox)
        carryOut()
    }

    /// Handles all letters in the mailbox. If the last call was less than `mailPeriodMin` ago, it waits: waking the thread
    /// for each of many heartbeats would cost more than the heartbeats.
    func openMail() {
        guard !isStopped else { return }
        let now = Clocks.monotonic()
        let next = mailOpenedAt + Self.mailPeriodMin
        guard next <= now else {
            loop.assumeIsolated().scheduleTask(in: .nanoseconds((next - now).nanoseconds)) { self.openMail() }
            return
        }
        mailOpenedAt = now
        mailbox.take(emptied: &letters)
        for letter in letters {
            machine.read(letter, into: &outbox)
            carryOut()
        }
        letters.removeAll(keepingCapacity: true)
        finish()
    }

    /// Submits persist requests and sets the timer.
    func finish() {
        if !persist.isEmpty {
            if let disk {
                disk.submit(persist)
            } else if persist.contains(where: { $0.token != nil }) {
                mailbox.post(.persisted(persist.compactMap(\.token)))
            }
            persist.removeAll()
        }
        guard !isStopped else { return }
        setAlarm()
        machine.finish()
    }

    /// Stops the timer, closes the socket and ends all open requests.
    func stop() {
        isStopped = true
        channel?.close(promise: nil)
        alarm?.task.cancel()
        endRequests()
    }

    private func carryOut() {
        if !outbox.datagrams.isEmpty { socket?.send(outbox) }
        if !outbox.persist.isEmpty { persist.append(contentsOf: outbox.persist) }
        outbox.removeAll()
        guard let ending = machine.react() else { return }
        if case .failure = ending { stop() } else { endRequests() }
        end.completeWith(ending.mapError { $0 })
    }

    /// Ends all waiting requests without an answer, and closes the mailbox for new ones.
    private func endRequests() {
        mailbox.close()
        var unread: [Machine.Letter] = []
        mailbox.take(emptied: &unread)
        for letter in unread { letter.cancel() }
        machine.cancelRequests()
    }

    /// Sets the timer for the next deadline. If the deadline moved only a little later, the old timer stays: it fires early,
    /// finds nothing due and sets a new one. On a busy node that is cheaper than replacing it each time.
    private func setAlarm() {
        guard let deadline = machine.nextDeadline else { return }
        if let alarm, alarm.at <= deadline, deadline - alarm.at < .milliseconds(100) { return }
        alarm?.task.cancel()
        let delay = max(.zero, deadline - Clocks.monotonic())
        let task = loop.assumeIsolated().scheduleTask(in: .nanoseconds(delay.nanoseconds)) { self.ring() }
        alarm = (deadline, task)
    }

    private func ring() {
        alarm = nil
        if let deadline = machine.nextDeadline, deadline <= Clocks.monotonic() {
            handle(.wake)
        }
        finish()
    }
}

// The socket.
extension Driver {
    private static var rebindDelay: TimeAmount { .seconds(1) }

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
