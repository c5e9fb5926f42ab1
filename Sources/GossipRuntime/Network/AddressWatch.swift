import Dispatch
package import GossipCore
package import Logging
import Synchronization

/// Keeps the addresses of the seeds and of this node up to date, and posts them to the mailbox. The two belong together:
/// the route to the seeds decides this node's address, and that decides whether it is the first seed.
package final class AddressWatch<Letter: DriverLetter>: Sendable {
    private struct State {
        var advertised: Address
        var throttle = LogThrottle()
    }

    private static var period: DispatchTimeInterval { .seconds(2) }
    /// A name in `--advertise` is looked up in each period until it resolves, then every 30 s.
    private static var periodsPerLookup: Int { 15 }

    private let seeds: [NameLookup]
    private let ownName: NameLookup?
    private let founder: Endpoint?
    private let choice: AddressChoice
    private let settingNames: (seeds: String, advertise: String)
    private let mailbox: Mailbox<Letter>
    private let members: @Sendable () -> [(address: Address, isLiving: Bool)]
    private let log: Logger
    private let state: Mutex<State>
    /// Listing the interfaces can block while the kernel changes them.
    private let thread = DispatchQueue(label: "addresses")

    /// - Parameters:
    ///   - founder: the seed that founds the voters if there are none.
    ///   - settingNames: how the user names the seeds and the advertised address, for warnings.
    ///   - members: all but this node.
    package init(
        _ choice: AddressChoice, advertised: Address, seeds: [Endpoint], founder: Endpoint?,
        settingNames: (seeds: String, advertise: String), mailbox: Mailbox<Letter>, log: Logger,
        members: @escaping @Sendable () -> [(address: Address, isLiving: Bool)]
    ) {
        self.seeds = seeds.map(NameLookup.init)
        ownName = choice.advertise.map(NameLookup.init)
        self.founder = founder
        self.choice = choice
        self.settingNames = settingNames
        self.mailbox = mailbox
        self.members = members
        self.log = log
        state = Mutex(State(advertised: advertised))
        if choice.bound.isWildcard || ownName != nil { thread.async { self.tick(0) } }
    }

    /// Posts the known addresses of the seeds at once, and again whenever a lookup changes them.
    package func resolveSeeds() {
        thread.async { self.postSeeds() }
        for seed in seeds { refresh(seed, of: settingNames.seeds) }
    }

    private func tick(_ count: Int) {
        if let ownName, ownName.addresses.isEmpty || count.isMultiple(of: Self.periodsPerLookup) {
            refresh(ownName, of: settingNames.advertise)
        }
        updateOwnAddress()
        thread.asyncAfter(deadline: .now() + Self.period) { [weak self] in self?.tick(count + 1) }
    }

    private func refresh(_ name: NameLookup, of setting: String) {
        name.refresh { failure, isNews in
            if let failure,
                self.state.withLock({ $0.throttle.allows(name.endpoint.host, at: Clocks.monotonic()) })
            {
                self.log.warning("\(setting): \(failure)")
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
            members: peers)
        guard let chosen, chosen != former, mailbox.post(.advertise(chosen))
        else { return }
        state.withLock { $0.advertised = chosen }
        log.notice(
            "the address of this node changed", metadata: ["advertised": "\(chosen)", "former": "\(former)"])
    }

    /// The addresses of the living members, or else of those that are gone.
    private var peers: [Address] {
        let others = members()
        let living = others.filter(\.isLiving)
        return (living.isEmpty ? others : living).map(\.address)
    }
}
