import Dispatch
import GossipCore
import Logging
import Membership
import Synchronization

/// Keeps the addresses of the seeds and of this node up to date, and posts them to the mailbox. The two belong together:
/// the route to the seeds decides this node's address, and that decides whether it is the first seed.
final class AddressWatch: Sendable {
    private struct State {
        var advertised: Address
        var throttle = LogThrottle()
    }

    private static let period = DispatchTimeInterval.seconds(2)
    /// A name in `--advertise` is looked up in each period until it resolves, then every 30 s.
    private static let periodsPerLookup = 15

    private let seeds: [NameLookup]
    private let ownName: NameLookup?
    private let founder: Endpoint?
    private let choice: AddressChoice
    private let http: Address
    private let mailbox: Mailbox
    private let pictures: PictureBox
    private let log: Logger
    private let state: Mutex<State>
    /// Listing the interfaces can block while the kernel changes them.
    private let thread = DispatchQueue(label: "addresses")

    init(_ plan: GossipLoop.Plan, mailbox: Mailbox, pictures: PictureBox, log: Logger) {
        seeds = plan.seeds.map(NameLookup.init)
        ownName = plan.advertise.map(NameLookup.init)
        founder = plan.founder
        choice = AddressChoice(bound: plan.bound, advertise: plan.advertise)
        http = plan.http
        self.mailbox = mailbox
        self.pictures = pictures
        self.log = log
        state = Mutex(State(advertised: plan.configuration.gossip))
        if plan.bound.isWildcard || ownName != nil { thread.async { self.tick(0) } }
    }

    /// Posts the known addresses of the seeds at once, and again whenever a lookup changes them.
    func resolveSeeds() {
        thread.async { self.postSeeds() }
        for seed in seeds { refresh(seed, of: .join) }
    }

    private func tick(_ count: Int) {
        if let ownName, ownName.addresses.isEmpty || count.isMultiple(of: Self.periodsPerLookup) {
            refresh(ownName, of: .advertise)
        }
        updateOwnAddress()
        thread.asyncAfter(deadline: .now() + Self.period) { [weak self] in self?.tick(count + 1) }
    }

    private func refresh(_ name: NameLookup, of setting: Setting) {
        name.refresh { failure, isNews in
            if let failure,
                self.state.withLock({ $0.throttle.allows(name.endpoint.host, at: Clocks.monotonic()) })
            {
                self.log.warning("\(setting.flag): \(failure)")
            }
            if isNews { self.thread.async { self.postSeeds() } }
        }
    }

    private func postSeeds() {
        updateOwnAddress()
        let own = OwnAddress(bound: choice.bound, advertised: state.withLock { $0.advertised })
        // Any other seed may know of voters, so the founder waits until it has tried all names.
        let isFounder =
            seeds.allSatisfy(\.hasFinished)
            && seeds.contains { $0.endpoint == founder && own.leads($0.addresses) }
        // The node recognises itself only by its advertised address.
        let addresses = seeds.flatMap(\.addresses).map {
            own.bound.isWildcard && own.contains($0) ? own.advertised : $0
        }
        if !addresses.isEmpty { mailbox.post(.seeds(addresses, isFirstSeed: isFounder)) }
    }

    private func updateOwnAddress() {
        let former = state.withLock { $0.advertised }
        let chosen = choice.choose(
            current: former, named: ownName?.addresses ?? [], seeds: seeds.flatMap { $0.addresses.sorted() },
            members: members)
        guard let chosen, chosen != former,
            mailbox.post(.advertise(chosen, http: http.advertised(beside: chosen)))
        else { return }
        state.withLock { $0.advertised = chosen }
        log.notice(
            "the address of this node changed", metadata: ["advertised": "\(chosen)", "former": "\(former)"])
    }

    /// The addresses of the living members, or else of those that are gone.
    private var members: [Address] {
        let picture = pictures.current
        let others = picture.members.lazy.map(\.record).filter { $0.id != picture.status.own.id }
        let living = Array(others.filter { $0.state < .dead }.map(\.gossip))
        return living.isEmpty ? others.map(\.gossip) : living
    }
}
