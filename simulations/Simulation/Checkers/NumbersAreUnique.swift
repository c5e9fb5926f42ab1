import Membership

/// The checker of INV-1, INV-2 and INV-15 for the numbers that bots were given: each identity has one number, each
/// number one identity, there are no gaps, and at the end every map has them.
///
/// A disk that loses committed data excuses only what no other disk need have had (docs/internals/voting.md, Disks).
struct NumbersAreUnique {
    /// The numbers that were given before the voters lost their votes. They may be missing, or be given again.
    private var atRisk: [String: [UInt32]] = [:]
    private var holders: [String: [UInt32: String]] = [:]
    /// The last number that each identity was given, by fleet.
    private var given: [String: [String: UInt32]] = [:]
    /// The host that has answered the registration of each identity, with or without a number.
    private var registered: [String: Int] = [:]

    var hasRegistrations: Bool { !registered.isEmpty }

    mutating func registered(_ bot: Bot) { registered[bot.identity] = bot.home }

    /// - Parameter withVotes: whether too few voters are left that remember the numbers.
    mutating func diskLost(_ host: Int, withVotes: Bool) {
        registered = registered.filter { $0.value != host }
        guard withVotes else { return }
        atRisk.merge(holders.mapValues { Array($0.keys) }, uniquingKeysWith: +)
        (holders, given) = ([:], [:])
    }

    mutating func numbered(_ bot: Bot, _ number: ClusterNumber, by host: Int) -> String? {
        let holder = holders[bot.fleet]?[number.value]
        let former = given[bot.fleet]?[bot.identity]
        holders[bot.fleet, default: [:]][number.value] = bot.identity
        given[bot.fleet, default: [:]][bot.identity] = number.value
        if let holder, holder != bot.identity {
            return
                "\(bot.fleet) #\(number.value) is \(holder)'s and was given to \(bot.identity) by host \(host)"
        }
        if let former, former != number.value {
            return
                "\(bot.identity) was \(bot.fleet) #\(former), and is given #\(number.value) by host \(host)"
        }
        return nil
    }

    /// INV-2 at the end of a run: the numbers that a host shows begin at 1 and have no gaps.
    func gaps(in picture: FleetPicture, of host: Int) -> String? {
        for fleet in picture.fleets {
            var numbers = fleet.clusters.compactMap { $0.number?.value }
            numbers += (given[fleet.name] ?? [:]).values + (atRisk[fleet.name] ?? [])
            let highest = Int(numbers.max() ?? 0)
            let count = Set(numbers).count
            if highest != count {
                return "host \(host) shows \(count) numbers of \(fleet.name) up to \(highest)"
            }
        }
        return nil
    }

    /// INV-15 at the end of a run: a host shows every registration and number that was answered.
    func lost(in picture: FleetPicture, of host: Int) -> String? {
        let identities = Set(picture.fleets.flatMap(\.clusters).map(\.identity))
        if let missing = Set(registered.keys).subtracting(identities).min() {
            return "host \(host) does not know \(missing), whose registration was answered"
        }
        for fleet in given.keys.sorted() {
            let shown = picture.fleets.first { $0.name == fleet }?.clusters ?? []
            let numbers = Dictionary(shown.map { ($0.identity, $0.number?.value) }, uniquingKeysWith: { $1 })
            for (identity, number) in (given[fleet] ?? [:]).sorted(by: { $0.key < $1.key }) {
                guard let held = numbers[identity] ?? nil else {
                    return "host \(host) shows no number of \(identity), given \(fleet) #\(number)"
                }
                if held != number {
                    return "host \(host) shows \(identity) as \(fleet) #\(held), given #\(number)"
                }
            }
        }
        return nil
    }
}
