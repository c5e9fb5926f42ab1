package import GossipCore
package import Sharding

/// A node's notice about itself. It writes one into the map at each start, and when its group keys change.
/// People see by them how far an upgrade or a rotation of keys has come. Nodes see which of them can send
/// notifications or ask Discord.
///
/// ```
/// format 1         1
/// boot tag 4
/// flags 1          1 can send notifications, 2 renews leases without a majority, 4 can read Prometheus,
///                  8 is drained, 16 leads or has led a rolling restart, 32 reports on its host, 64 leads an action,
///                  128 names a main region
/// version          varint length, ASCII
/// keys             varint count, as many hints of 4; the first one seals
/// promise, grace   varint, milliseconds
/// applications     varint count, each: id 8 | flags 1 | shards, buckets, growsTo: varint
/// level 1          the feature level; this and the rest are absent at level 1
/// commit           varint length, ASCII
/// identifies       varint for each application, 0 if not set
/// prometheus       with flag 4 (`PrometheusStatus`)
/// restart          with flag 16: application 8 | serial varint | state 1
/// host             with flag 32 (`HostReport`)
/// ticket           with flag 64 (`ActionTicket`)
/// main region      with flag 128: varint length, UTF-8
/// last action      there 1, then `ActionResult`; absent without one, unless more follows
/// witness 1        absent unless it is set
/// ```
/// Flags of an application: 1 has a token, 2 shards, 4 buckets, 8 growsTo. The numbers are there where their flags are.
/// Other flags, and bytes after the end, are of a later version, and are skipped.
package struct NodeNotice: Hashable, Sendable {
    /// Further applications are left out.
    static let applicationsMax = 16

    /// The run that wrote this (`MemberRecord.bootTag`).
    var bootTag: UInt32
    /// nil where the node does not tell.
    package var version: AgentVersion?
    /// The commit that its program was built from; nil if unknown.
    package var commit: AgentVersion?
    package var level = FeatureLevel.first
    /// Hints of the group keys that open; the first one seals. A hint tells nothing of use about its key
    /// (`KeyHint`).
    package var keys: [KeyHint]
    /// Whether the node can send notifications.
    package var notifies = false
    /// nil unless the node can read Prometheus.
    package var prometheus: PrometheusStatus?
    package var isDrained = false
    package var restart: RestartOrder?
    package var host = HostReport()
    package var ticket: ActionTicket?
    package var lastAction: ActionResult?
    package var mainRegion: String?
    /// What the node promises to the bots that hold shards.
    package var terms = ShardTerms()
    /// The applications whose shards the node gives out.
    package var applications: [Application] = []

    package struct Application: Hashable, Sendable {
        package var id: ApplicationID
        /// Whether the node can ask Discord about it.
        package var hasToken: Bool
        /// `--max-shards`, `--max-concurrency` and `--grow-to`, where the node's operator set them.
        package var shards: Int?
        package var buckets: Int?
        package var growsTo: Int?
        /// `--identifies-per-day`.
        package var identifies: Int?

        package init(
            id: ApplicationID, hasToken: Bool = false, shards: Int? = nil, buckets: Int? = nil,
            growsTo: Int? = nil, identifies: Int? = nil
        ) {
            self.id = id
            self.hasToken = hasToken
            self.shards = shards
            self.buckets = buckets
            self.growsTo = growsTo
            self.identifies = identifies
        }
    }

    /// - Parameter keys: `Keyring.keysMax` at most.
    package init(bootTag: UInt32, version: AgentVersion?, keys: [KeyHint]) {
        self.bootTag = bootTag
        self.version = version
        self.keys = keys
    }

    /// The notice of a node with these settings.
    init(of own: MemberRecord, _ settings: Settings, keys: [KeyHint]) {
        self.init(bootTag: own.bootTag, version: settings.version, keys: keys)
        notifies = settings.notifies
        prometheus = settings.readsPrometheus ? PrometheusStatus() : nil
        (level, commit) = (settings.featureLevel, settings.commit)
        terms = settings.shardTerms
        mainRegion = settings.mainRegion
        applications = settings.applications.prefix(Self.applicationsMax).map {
            Application(
                id: $0.id, hasToken: $0.hasToken, shards: $0.shards, buckets: $0.buckets, growsTo: $0.growsTo,
                identifies: $0.identifies)
        }
    }
}

extension NodeNotice {
    private static let format: UInt8 = 1

    /// An entry's payload, without room for its proof.
    private static let bytesMax = Limits.entryPayloadBytesMax - 100

    func encoded() -> [UInt8] {
        let bytes = encoded(hostTextBytes: HostReport.textBytesMax)
        return bytes.count <= Self.bytesMax ? bytes : encoded(hostTextBytes: 0)
    }

    private func encoded(hostTextBytes: Int) -> [UInt8] {
        let hasReport = host != HostReport() && level >= Feature.sharedProblems.level
        let ticket = level >= Feature.actionsInTurn.level ? ticket : nil
        let mainRegion = level >= Feature.regions.level ? mainRegion : nil
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.word32(bootTag)
        writer.byte(
            (notifies ? 1 : 0) | (terms.runsWithoutMajority ? 2 : 0) | (prometheus == nil ? 0 : 4)
                | (isDrained ? 8 : 0) | (restart == nil ? 0 : 16) | (hasReport ? 32 : 0)
                | (ticket == nil ? 0 : 64) | (mainRegion == nil ? 0 : 128))
        writer.text(version?.text ?? "", max: AgentVersion.bytesMax)
        writer.varint(UInt64(keys.count))
        for key in keys { writer.word32(key.rawValue) }
        for span in [terms.promise, terms.grace] {
            writer.varint(UInt64(max(span.nanoseconds, 0) / 1_000_000))
        }
        writer.varint(UInt64(applications.count))
        for application in applications {
            writer.word64(application.id.number)
            writer.byte(
                (application.hasToken ? 1 : 0) | (application.shards == nil ? 0 : 2)
                    | (application.buckets == nil ? 0 : 4) | (application.growsTo == nil ? 0 : 8))
            for number in [application.shards, application.buckets, application.growsTo] {
                if let number { writer.varint(UInt64(max(number, 0))) }
            }
        }
        if level > .first {
            writer.byte(level.number)
            writer.text(commit?.text ?? "", max: AgentVersion.bytesMax)
            for application in applications { writer.varint(UInt64(application.identifies ?? 0)) }
            prometheus?.write(to: &writer)
            if let restart {
                writer.word64(restart.application.number)
                writer.varint(restart.serial)
                writer.byte(restart.state.rawValue)
            }
            if hasReport { host.write(to: &writer, textBytes: hostTextBytes) }
            ticket?.write(to: &writer)
            if let mainRegion { writer.text(mainRegion, max: Limits.nameBytesMax) }
            if lastAction != nil || terms.asksWitness, level >= Feature.actionsInTurn.level {
                writer.optional(lastAction) { $1.write(to: &$0) }
                if terms.asksWitness { writer.byte(1) }
            }
        }
        return writer.bytes
    }

    /// - Returns: nil where the bytes are not a notice of this format.
    init?(decoding payload: [UInt8]) {
        var reader = PayloadReader(payload)
        guard reader.byte() == Self.format, let tag = reader.word32(), let flags = reader.byte(),
            let version = reader.text(max: AgentVersion.bytesMax),
            let count = reader.varint(), 1...UInt64(Keyring.keysMax) ~= count
        else { return nil }
        self.init(bootTag: tag, version: AgentVersion(version), keys: [])
        guard version.isEmpty == (self.version == nil) else { return nil }
        notifies = flags & 1 != 0
        isDrained = flags & 8 != 0
        terms.runsWithoutMajority = flags & 2 != 0
        for _ in 0..<count {
            guard let hint = reader.word32() else { return nil }
            keys.append(KeyHint(rawValue: hint))
        }
        guard let promise = Self.span(&reader), let grace = Self.span(&reader),
            let applications = reader.varint(), applications <= UInt64(Self.applicationsMax)
        else { return nil }
        (terms.promise, terms.grace) = (promise, grace)
        for _ in 0..<applications {
            guard let application = Self.application(&reader) else { return nil }
            self.applications.append(application)
        }
        guard let number = reader.byte(), number > FeatureLevel.first.number else { return }
        level = FeatureLevel(number)
        commit = reader.text(max: AgentVersion.bytesMax).flatMap(AgentVersion.init)
        for place in self.applications.indices {
            self.applications[place].identifies = Self.number(
                &reader, max: ShardApplication.identifiesRange.upperBound)
        }
        if flags & 4 != 0 { prometheus = PrometheusStatus(from: &reader) }
        if flags & 16 != 0, let application = reader.application(), let serial = reader.varint(),
            let state = reader.byte().flatMap(RestartState.init)
        {
            restart = RestartOrder(application: application, serial: serial, state: state)
        }
        if flags & 32 != 0, level >= Feature.sharedProblems.level {
            host = HostReport(from: &reader) ?? HostReport()
        }
        if flags & 64 != 0, level >= Feature.actionsInTurn.level { ticket = ActionTicket(from: &reader) }
        if flags & 128 != 0, level >= Feature.regions.level {
            mainRegion = reader.text(max: Limits.nameBytesMax)
        }
        if level >= Feature.actionsInTurn.level {
            lastAction = reader.optional { ActionResult(from: &$0) }?.value
            terms.asksWitness = level >= Feature.clusters.level && reader.flag() == true
        }
    }

    private static func application(_ reader: inout PayloadReader) -> Application? {
        guard let id = reader.word64(), let flags = reader.byte() else { return nil }
        var application = Application(id: ApplicationID(number: id), hasToken: flags & 1 != 0)
        if flags & 2 != 0 {
            guard let shards = number(&reader, max: PoolSize.shardsMax) else { return nil }
            application.shards = shards
        }
        if flags & 4 != 0 {
            guard let buckets = number(&reader, max: PoolSize.bucketsMax) else { return nil }
            application.buckets = buckets
        }
        if flags & 8 != 0 {
            guard let growsTo = number(&reader, max: PoolSize.shardsMax) else { return nil }
            application.growsTo = growsTo
        }
        return application
    }

    private static func number(_ reader: inout PayloadReader, max: Int) -> Int? {
        reader.varint().flatMap(Int.init(exactly:)).flatMap { 1...max ~= $0 ? $0 : nil }
    }

    /// A day at most: more is no length of a lease.
    private static func span(_ reader: inout PayloadReader) -> Instant.Span? {
        reader.varint().flatMap { $0 <= 86_400_000 ? .milliseconds(Int($0)) : nil }
    }
}
