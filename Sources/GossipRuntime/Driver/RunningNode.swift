package import GossipCore
package import Logging
package import NIOCore

/// A state machine with its driver, as other threads see it. They talk to the machine through its mailbox.
package final class RunningNode<Machine: StateMachine & SendableMetatype>: Sendable {
    private let mailbox: Mailbox<Machine.Letter>
    private let loop: any EventLoop
    private let driver: NIOLoopBound<Driver<Machine>>
    private let end: EventLoopPromise<Void>

    /// A safety limit: the node itself gives up after 2 s.
    private static var goodbyeMax: TimeAmount { .milliseconds(2_500) }

    /// Starts a machine. From then on it sets its own deadlines.
    /// - Parameters:
    ///   - channel: bound by `GossipPort`.
    ///   - bound: the address to bind again if the channel closes.
    ///   - makeMachine: runs on the channel's event loop.
    package init(
        channel: any Channel, bound: Address, mailbox: Mailbox<Machine.Letter>, disk: StoreWriter?,
        log: Logger,
        makeMachine: @escaping @Sendable () -> Machine
    ) async throws {
        let loop = channel.eventLoop
        let end = loop.makePromise(of: Void.self)
        disk?.open(
            StoreWriter.Callbacks(
                committed: { mailbox.post(.persisted($0)) },
                troubled: { mailbox.post(.diskError($0.map { "\($0)" })) }))
        let started = loop.submit {
            let driver = Driver(makeMachine(), loop: loop, mailbox: mailbox, disk: disk, end: end, log: log)
            try driver.attach(channel, bound: bound)
            driver.handle(.wake)
            driver.finish()
            return NIOLoopBound(driver, eventLoop: loop)
        }
        started.cascadeFailure(to: end)
        let driver = try await started.get()
        mailbox.open { loop.execute { driver.value.openMail() } }
        (self.mailbox, self.loop, self.driver, self.end) = (mailbox, loop, driver, end)
    }

    /// Waits until the node has said goodbye, or was stopped.
    /// - Throws: a `Failure` if it ended for another reason.
    package func waitForEnd() async throws { try await end.futureResult.get() }

    /// Begins to say goodbye to the other nodes.
    package func leave() {
        guard mailbox.post(.leave) else { return }
        loop.scheduleTask(in: Self.goodbyeMax) { self.end.succeed() }
    }

    /// Closes the socket, as the system might do. The driver binds it again.
    package func closeSocket() async throws {
        try await loop.submit { self.driver.value.closeSocket() }.get()
    }

    /// Closes the socket and ends all open requests.
    package func stop() async {
        try? await loop.submit {
            self.driver.value.stop()
            self.end.succeed()
        }.get()
    }
}
