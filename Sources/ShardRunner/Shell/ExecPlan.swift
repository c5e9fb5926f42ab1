package import GossipRuntime
package import Membership

/// What `exec` runs, as its flags and its environment say.
package protocol ExecPlan: Sendable {

    /// That of `exec` itself.
    var environment: [String: String] { get }
    var check: HealthCheck.Target? { get }
    var node: any NodeLink { get }
    /// `ProgramSpec.version` of the next start.
    var installedVersion: String { get }
    /// Of the `HoldingsFile`; nil if there is no place for it.
    var holdingsPath: String? { get }
    /// Is called at each tick; nil without `--ready-http`.
    var onReadiness: (@Sendable (HostReadiness) -> Void)? { get }

    /// Takes the name of the next process.
    func name(after former: ProcessName?) -> ProcessName
    func settings(firstName: ProcessName) -> Host.Settings
    /// Is called for each start.
    func program(for launch: Host.Launch, named name: ProcessName) throws(Failure) -> ProgramSpec
    /// Is called once a minute.
    func releaseMemory()
}

/// What one start runs.
package struct ProgramSpec: Sendable {
    package var command: [String]
    package var environment: [String: String]
    /// nil for that of `exec`.
    package var directory: String?
    /// `HostedCluster.version`.
    package var version = ""
    /// The id in the bot's token; zero without one.
    package var bot: UInt64 = 0
    /// They are masked in the lines that an operator can fetch.
    package var secrets: [String] = []

    package init(command: [String], environment: [String: String]) {
        (self.command, self.environment) = (command, environment)

    }
}

/// The way to the nodes. Each request ends with a result, if only by a timeout.
package protocol NodeLink: Sendable {
    func ask(_ call: NodeCall) async -> NodeReply
    func send(_ exchange: NodeExchange) async -> Host.Event
    func report(_ body: [UInt8], fleet: String?) async -> HostFacts?

    /// Changes when another node is asked.
    var chosenAddress: String { get }
    /// Joins a program's connection for calls with one to that node, for as long as the result is kept.
    func relay(_ descriptor: Int32) -> AnyObject
}

/// A node that runs as a child of `member-agent start`.
package protocol OwnNode: AnyObject {
    /// Whether it knows the number of shards.
    var isReady: Bool { get }
    /// Starts the node, and again after it has ended.
    /// - Returns: false if it has never become ready, and will not.
    func poll(_ exits: [ChildProcesses.Exit], among children: ChildProcesses) -> Bool
    /// - Returns: whether the node has ended.
    func stop() -> Bool
}
