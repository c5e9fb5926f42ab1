import AgentSettings
import ArgumentParser
import GossipCore
import GossipRuntime
import Logging

struct CheckConfigCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-config", abstract: "Check a configuration without starting a node.",
        discussion: """
            It reads the flags, variables and files that `run` would, including secrets and certificates. Without flags or \
            ROLLCALL_CONFIG, it checks \(Self.servicePath) if that exists. It writes nothing and binds no port, so the node may be running. \
            With `sudo -u rollcall` it also finds files that the service cannot read.

            The exit code is 0 if the configuration is valid, also with warnings, and otherwise that of `run`.
            """)

    private static let servicePath = HostSetup.usualDirectory + "/rollcall.json"

    @OptionGroup var options: RunOptions

    func run() throws {
        let environment = RunSettings.Host.environment
        var flags = options.flags
        // In a folder that this user cannot enter, the attempt gives the right error.
        let folder = HostSetup.usualDirectory
        let isHidden = FileAccess.exists(folder) && !FileAccess.exists(folder + "/.")
        if flags == RunFlags(), environment["ROLLCALL_CONFIG"] == nil,
            isHidden || FileAccess.exists(Self.servicePath)
        {
            flags.config = Self.servicePath
            flags.values[.stateDir] = HostSetup(directory: folder).service.stateDirectory
        }
        let settings = try flags.settings(environment: environment)
        Agent.prepareProcess(settings.log)
        let log = Logger(label: "member-agent")
        _ = try ArgusImport(settings, log: log)
        let exposure = try Exposure(settings)
        for warning in settings.warnings + exposure.warnings(settings) { print("Warning: \(warning)") }
        if let files = settings.access.certificate { _ = try CertificateService(files, log: log) }
        try settings.groupKey.check(in: settings.stateDirectory, isJoining: !settings.join.isEmpty)
        if settings.advertise != nil {
            _ = try exposure.advertised(settings, boundPort: exposure.gossip.port)
        }
        print(
            settings.configuration.map { "\($0.path) is valid." }
                ?? "The flags and variables are valid. No configuration file was read.")
    }
}
