package import GossipCore
package import Membership

// What passes between a `Host` and its driver.
extension Host {
    package struct Settings: Sendable {
        package var runner: Runner.Settings
        /// nil without `--processes`.
        package var limit: HostShare.Limit?
        /// How many processes fit the limit of open files.
        package var filesAllow = Int.max
        /// Of the host; without `--processes`, of its one cluster.
        package var name: String
        package var instance: String?
        /// nil for the region of the first node that answers. So another node's region does not renumber the clusters.
        package var fleet: String?
        /// Whether Argus in a program without `--processes` would report as `name`.
        package var isNameShared = false
        /// Discord's global limit, if it is to be shared.
        package var restLimit: Int?
        /// Whether the user has named only one node, so that `exec` has to find the others.
        package var learnsNodes = false
        /// Names this boot of the kernel; nil if that is unknown.
        package var boot: UInt64?
        /// What a copy of this host would not share, such as the addresses of its network cards.
        package var hardware = ""
        /// The last `Effect.store` of a former run, unless that is over a day old.
        package var holdings: [UInt8] = []
        /// From the last `Effect.storeDeploy` of any former run.
        package var lastDeploy: [UInt8] = []
        /// Whether a scheduler reads `Host.readiness`, so that the program has to show that it works.
        package var isProbed = false
        /// The id in the bot's token at the start of `exec`; zero without one.
        package var bot: UInt64 = 0

        package init(_ runner: Runner.Settings, limit: HostShare.Limit?, name: String) {
            (self.runner, self.limit, self.name) = (runner, limit, name)
        }
    }

    /// Names a runner and its program. No number is used twice.
    package typealias ProcessID = Int

    package enum Event: Sendable {
        /// Due at `nextTick`.
        case tick
        /// Somebody wants the programs and `exec` to end.
        case end
        /// The same, but standbys at another `exec` may take over first.
        case leave
        /// A signal for all programs.
        case signal(Int32)
        case program(ProcessID, Runner.Input)
        case usage(ProcessID, ProcessTable.Usage)
        /// Follows the usage of all programs, and the exit of one.
        case machine(MachineReading)
        /// The version that the next start would have.
        case installed(version: String)
        /// Precedes `Runner.Input.started`, with the values of its `ProgramSpec`.
        case launched(ProcessID, version: String, bot: UInt64)
        /// Precedes `Runner.Input.exited`.
        case lastLines(ProcessID, String)
        /// Follows each `ask`, `exchange` and `report` exactly once, with a reply for each call.
        case replies([NodeReply], NodeNews?)
    }

    package enum Effect: Sendable {
        /// A request of docs/reference/writing-a-client.md.
        case ask(NodeCall)
        case exchange(NodeExchange)
        /// `POST /place`, for the program of an `exec` without `--processes`.
        case report(body: [UInt8], fleet: String?)
        /// Keep these bytes for the next run.
        case store([UInt8])
        /// Keep this for `Settings.lastDeploy`, however long it takes.
        case storeDeploy([UInt8])
        /// Answer with `Event.lastLines`, although the program still runs.
        case readLines(ProcessID)
        /// `Runner.Input.started` or `exited` has to follow at once.
        case start(ProcessID, Launch)
        /// Move the end of a running program.
        case allow(ProcessID, until: Instant)
        /// Send it SIGTERM now. Its end can still be moved.
        case terminate(ProcessID)
        case signal(ProcessID, Int32)
        case tell(ProcessID, ChannelNews)
        case tie(ProcessID, lifelines: [String])
        case cutLifelines(ProcessID)
        case log(Runner.Severity, String)
        /// For the service manager.
        case status(String)
        /// The last effect.
        case exit(Int32)
    }

    package struct Launch: Sendable {
        /// The identity of its cluster; nil without `--processes`.
        package var cluster: String?
        package var fleet: String?
        /// No other program of this host has it at the same time.
        package var index: Int
        package var grants: [ShardGrant]
        /// The guard sends SIGTERM this long before `until`, and SIGKILL then.
        package var patience: Instant.Span
        package var until: Instant
        /// nil without `--processes`.
        package var pool: HostFacts?
    }
}
