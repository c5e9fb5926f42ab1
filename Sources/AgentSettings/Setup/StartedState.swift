import Console
import FoundationEssentials
import GossipCore
package import GossipRuntime
import Membership
import Sharding
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The state directory of `member-agent start`. `init` takes it over, so that the numbers stay (docs/start/tutorial.md).
package struct StartedState: Sendable {
    package struct Settings: Codable {
        package var region: String
        package var shards: Int
        /// Both are nil if release 0.5.0 ran last.
        package var failover: String?
        package var withoutMajority: String?

        package init(region: String, shards: Int, failover: String? = nil, withoutMajority: String? = nil) {
            self.region = region
            self.shards = shards
            self.failover = failover
            self.withoutMajority = withoutMajority
        }
    }

    package let directory: String
    private var bot: UInt64?
    private var failover: ShardSettings.FailoverMode?
    private var withoutMajority: ShardSettings.WithoutMajority?

    package init(directory: String) { self.directory = directory }

    /// The first bot has `base` itself, as has one without a token. Each further one has `bots/ID` in it.
    package init(of bot: UInt64?, under base: String) {
        self.bot = bot
        let further = "\(base)/bots/\(bot ?? 0)"
        let isFirst = bot == nil || !FileAccess.exists(further) && BotNote(directory: base).bot ?? bot == bot
        directory = isFirst ? base : further
    }

    /// Those of all bots.
    package static func directories(under base: String) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: base + "/bots")) ?? []
        return [base] + names.filter { UInt64($0) != nil }.sorted().map { "\(base)/bots/\($0)" }
    }

    /// Records whose state this is, which release 0.5.0 did not.
    package func claim() { if let bot { BotNote(directory: directory).claim(for: bot) } }

    /// Keeps commands from taking a node that has ended for that of another bot.
    /// - Returns: false if a node runs here.
    @discardableResult
    package func withdrawAccess() -> Bool {
        do {
            guard let lock = try FileAccess.lock(directory + "/lock") else { return false }
            unlink(LocalAccess.path(in: directory))
            try lock.close()
        } catch {
            // The node has said what is wrong with the directory.
        }
        return true
    }

    /// All that the node remembers, but for its group key. The database comes last: it shows that a directory has a state.
    private static let files = [
        "bot", "node.key", "rotated.keys", "history.sqlite-wal", "history.sqlite", "state.sqlite-wal",
        "state.sqlite",
    ]
    private var settingsPath: String { directory + "/started.json" }
    /// Has the path to which the state was moved.
    private var movedPath: String { directory + "/moved-to" }
    /// Exists if the mesh began with the witness and fast failover as its defaults.
    private var failOpenPath: String { directory + "/fail-open" }

    /// nil unless `start` has run here.
    package var settings: Settings? {
        (try? FileAccess.read(settingsPath)).flatMap {
            try? JSONDecoder().decode(Settings.self, from: Data($0))
        }
    }

    package var wasMoved: Bool { FileAccess.exists(movedPath) }

    /// Chooses the witness and fast failover where the user has set nothing, unless the mesh began without them.
    /// - Returns: further variables for the node.
    package mutating func chooseModes(for node: RunSettings) -> [String: String] {
        // The mark precedes the state, because a first start with a wrong token leaves a state too. If the directory cannot
        // be written, the node says so.
        if settings == nil, !FileAccess.exists(directory + "/state.sqlite") {
            try? FileAccess.makeDirectory(directory)
            try? FileAccess.writeSecret([], to: failOpenPath)
        }
        (failover, withoutMajority) = (node.shards.failover, node.shards.withoutMajority)
        guard FileAccess.exists(failOpenPath) else { return [:] }
        var variables: [String: String] = [:]
        if node.given[.failover] == nil, node.modules.roster.shardTerms.promise > ShortLease.promise {
            failover = .fast
            variables["ROLLCALL_FAILOVER"] = failover?.rawValue
        }
        if node.given[.withoutMajority] == nil {
            withoutMajority = .witness
            variables["ROLLCALL_WITHOUT_MAJORITY"] = withoutMajority?.rawValue
        }
        return variables
    }

    package func record(region: String, shards: Int) {
        let settings = Settings(
            region: region, shards: shards, failover: failover?.rawValue,
            withoutMajority: withoutMajority?.rawValue)
        guard let data = try? JSONEncoder().encode(settings) else { return }
        try? FileAccess.writeSecret(Array(data), to: settingsPath)
    }

    /// That of the user who has called `sudo`, or of this user.
    /// - Parameter bot: is needed if `start` has run several.
    package static func find(_ environment: [String: String], bot: UInt64?) throws(Failure) -> StartedState? {
        let home = environment["SUDO_USER"].flatMap { getpwnam($0)?.pointee.pw_dir }.map {
            String(cString: $0)
        }
        let own = RunSettings.Host.current(environment: environment).stateDirectory
        let callers = home.flatMap { RunSettings.Host.current(environment: ["HOME": $0]).stateDirectory }
        let states =
            [callers, own].compactMap(\.self).map { base in
                directories(under: base).map(StartedState.init).filter { $0.settings != nil && !$0.wasMoved }
            }.first { !$0.isEmpty } ?? []
        if bot == nil, states.count <= 1 { return states.first }
        let bots = states.map { BotNote(directory: $0.directory).bot ?? 0 }
        if let index = bots.firstIndex(where: { $0 == bot }) { return states[index] }
        guard !states.isEmpty else {
            throw .usage("`member-agent start` has run no bot for this user. Leave out --bot.")
        }
        let lines = zip(bots, states).map {
            "\n  --bot \($0)    \(Figures.plural($1.settings?.shards ?? 0, "shard", "shards"))"
        }
        throw .usage(
            "`member-agent start` has run these bots here. Add the flag for the one to set up:"
                + lines.joined())
    }

    /// Moves the state to the node of a host that is about to be set up.
    /// - Parameter configure: writes the configuration for this group key. It may fail; then nothing is moved.
    package func move(to setup: HostSetup, after configure: (_ groupKey: String) throws(Failure) -> Void)
        throws(Failure)
    {
        guard let lock = try? FileAccess.lock(directory + "/lock") else {
            throw .failed(
                "`member-agent start` still runs with \(directory). Stop it with Ctrl-C or `member-agent service remove`, and run this again."
            )
        }
        defer { try? lock.close() }
        guard let key = try? SecretText.read(directory + "/gossip.key") else {
            throw .failed("Cannot read \(directory)/gossip.key. Run this as root.")
        }
        let target = try setup.stateDirectory()
        let present = Self.files.filter { FileAccess.exists("\(directory)/\($0)") }
        var copies: [String] = []
        // Without a configuration no node starts there. So an attempt that was interrupted can be repeated.
        func removeCopies() { for path in copies { unlink(path) } }
        do {
            try FileAccess.makeDirectory(target)
            if let owner = setup.owner { try FileAccess.setOwner(owner, of: target) }
            for file in target == directory ? [] : present {
                copies.append("\(target)/\(file)")
                let bytes = try FileAccess.read("\(directory)/\(file)", bytesMax: 1 << 30)
                try FileAccess.writeSecret(bytes, to: "\(target)/\(file)", owner: setup.owner)
            }
        } catch {
            removeCopies()
            throw .failed("Cannot copy \(directory) to \(target): \(error). Run this as root.")
        }
        do { try configure(key.split(whereSeparator: \.isWhitespace).joined(separator: ",")) } catch {
            removeCopies()
            throw error
        }
        try? FileAccess.writeSecret(Array(target.utf8), to: movedPath)
        guard target != directory else { return }
        for file in present + ["state.sqlite-shm", "history.sqlite-shm", "gossip.key", "client"]
        where file != "bot" {
            unlink("\(directory)/\(file)")
        }
    }
}
