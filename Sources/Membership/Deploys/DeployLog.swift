package import GossipCore
import Sharding

/// The latest `restart --all` of a pool (docs/internals/deploys.md).
package struct Deploy: Hashable, Sendable {
    /// Counts the deploys of the pool, from 1.
    package var generation: Int
    /// It breaks the tie between two nodes that have chosen the same generation.
    package var leader: NodeID
    /// It stays `running` if its leader dies.
    package var state: RestartState
    /// By most clocks of the mesh, to about a minute.
    package var beganAt: WallTime
    /// The label that all clusters had at its end; empty unless it is done, and they had one.
    package var version: String
    /// When this node has heard of it, by its own clock; nil if it was over by then. It is not sent.
    var heardAt: WallTime?

    /// What its leader has to say.
    package struct News: Hashable, Sendable {
        package var generation: Int
        package var state: RestartState
        package var version: String

        package init(generation: Int, _ state: RestartState, version: String = "") {
            (self.generation, self.state, self.version) = (generation, state, version)
        }
    }

    /// Beats carry no higher number.
    package static let generationMax = 1 << 27

    /// Whether a host that hears of it now was there when the code was copied.
    func hasJustBegun(in picture: FleetPicture) -> Bool {
        guard let heardAt else { return false }
        return picture.generatedAt.age(of: heardAt) < 60_000
            && (picture.commonTime ?? picture.generatedAt).age(of: beganAt) < 180_000
    }

    fileprivate func precedes(_ other: Deploy) -> Bool {
        (generation, leader, state.rawValue) < (other.generation, other.leader, other.state.rawValue)
    }
}

/// Keeps the latest deploy of each pool in the map, so that it outlasts its leader, and every node can tell its hosts.
///
/// `key: application 8`, `payload: generation varint | leader 16 | state 1 | began varint | version`
struct DeployLog: Sendable {
    static let space = Keyspace(rawValue: 5)

    private var deploys: [ApplicationID: Deploy] = [:]

    init(_ restored: Restored) {
        for entry in restored.entries where entry.key.space == Self.space {
            if let (application, deploy) = Self.read(entry) { deploys[application] = deploy }
        }
    }

    subscript(application: ApplicationID) -> Deploy? { deploys[application] }

    func lead(
        _ application: ApplicationID, _ news: Deploy.News, as own: NodeID, at time: WallTime,
        into effects: inout Effects
    ) {
        var deploy = Deploy(
            generation: news.generation, leader: own, state: news.state, beganAt: time, version: news.version)
        if let known = deploys[application] {
            guard known.precedes(deploy) else { return }
            if known.generation == deploy.generation { deploy.beganAt = known.beganAt }
        }
        Self.write(deploy, of: application, into: &effects)
    }

    /// In the map, the last write wins. That can be the end of an earlier deploy, whose leader was cut off.
    mutating func onEntry(_ entry: Entry, at wall: WallTime, into effects: inout Effects) {
        guard let (application, deploy) = Self.read(entry) else { return }
        if let known = deploys[application], deploy.precedes(known) {
            Self.write(known, of: application, into: &effects)
        } else {
            let known = deploys.updateValue(deploy, forKey: application)
            deploys[application]?.heardAt =
                known?.generation == deploy.generation
                ? known?.heardAt : deploy.state == .running ? wall : nil
        }
    }

    private static func write(_ deploy: Deploy, of application: ApplicationID, into effects: inout Effects) {
        var (key, payload) = (PayloadWriter(), PayloadWriter())
        key.word64(application.number)
        payload.varint(UInt64(deploy.generation))
        payload.node(deploy.leader)
        payload.byte(deploy.state.rawValue)
        payload.varint(deploy.beganAt.milliseconds)
        payload.text(deploy.version, max: HostedCluster.versionBytesMax)
        effects.append(.put(EntryKey(space: space, bytes: key.bytes), payload: payload.bytes, token: nil))
    }

    private static func read(_ entry: Entry) -> (ApplicationID, Deploy)? {
        var (key, reader) = (PayloadReader(entry.key.bytes), PayloadReader(entry.payload))
        guard let application = key.application(), key.remaining == 0,
            let generation = reader.varint(max: UInt64(Deploy.generationMax)),
            let leader = reader.node(), let state = reader.byte().flatMap(RestartState.init),
            let began = reader.varint(),
            let version = reader.text(max: HostedCluster.versionBytesMax)
        else { return nil }
        let deploy = Deploy(
            generation: Int(generation), leader: leader, state: state, beganAt: WallTime(milliseconds: began),
            version: version)
        return (application, deploy)
    }
}
