import Sharding
import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Simulation

@Suite("What nodes tell of themselves, in a fleet")
struct NodeNoticeStoryTests {
    private func world(_ hosts: Int, _ version: String) -> World {
        var settings = Settings()
        settings.version = AgentVersion(version)
        return World(hosts, settings: settings)
    }

    /// By node, as a node shows them.
    private func shown(_ world: World, at node: Int) -> [String: String?] {
        guard let picture = world.picture(node) else { return [:] }
        return Dictionary(
            uniqueKeysWithValues: picture.members.map {
                ($0.record.name, picture.nodeNotices.notice(of: $0.record)?.version?.text)
            })
    }

    @Test("A rolling upgrade is seen at each node, those that tell nothing without a version")
    func upgrade() {
        var world = self.world(3, "0.2.0")
        world.run(for: .seconds(10))
        for node in 0..<3 {
            #expect(
                shown(world, at: node) == ["host-0": "0.2.0", "host-1": "0.2.0", "host-2": "0.2.0"])
        }
        world.crash(1)
        world.options.settings.version = AgentVersion("0.3.0")
        world.start(1)
        world.crash(2)
        world.options.settings.version = nil
        world.start(2)
        world.run(for: .seconds(20))
        for node in 0..<3 {
            #expect(shown(world, at: node) == ["host-0": "0.2.0", "host-1": "0.3.0", "host-2": nil])
        }
    }

    @Test(
        "The group key of a mesh is changed in three steps. All nodes see each step, and no datagram is lost",
        .slow)
    func rotation() throws {
        var world = self.world(3, "0.3.0")
        world.run(for: .seconds(10))
        let old = world.keyring.sealing
        // More rotations than one notice could be written.
        for round in 1...UInt8(NoticeBoard.writesMax) {
            let new = try #require(GroupKey(bytes: Array(repeating: round, count: 32)))
            for keys in [[old, new], [new, old], [old, new], [old]] {
                for node in 0..<3 {
                    world.input(.keyring(Keyring(keys: keys, label: world.keyring.label)), to: node)
                    world.run(for: .seconds(1))
                }
                let picture = try #require(world.picture(0))
                for member in picture.members {
                    #expect(picture.nodeNotices.notice(of: member.record)?.keys == keys.map(\.hint))
                }
            }
        }
        #expect(world.facts.falseSuspicions == 0)
        for node in 0..<3 { #expect(world.picture(node)?.status.traffic[.unknownKey] == 0) }
    }

    @Test("Every node learns how each action ended, also one that was down meanwhile", .slow)
    func lastAction() throws {
        var world = self.world(3, "0.5.0")
        world.run(for: .seconds(10))
        // More actions than one notice could be written.
        for round in 0...UInt64(NoticeBoard.writesMax) {
            let result = ActionResult(
                .restart, of: nil, startedAt: WallTime(milliseconds: round), hasFailed: round % 2 == 0)
            world.crash(2)
            world.input(.actionEnded(result), to: 0)
            world.run(for: .seconds(5))
            world.start(2)
            world.run(for: .seconds(20))
            for node in 0..<3 {
                let picture = try #require(world.picture(node))
                let results = picture.members.compactMap {
                    picture.nodeNotices.notice(of: $0.record)?.lastAction
                }
                #expect(results == [result])
            }
        }
    }

    @Test("What a dead node ran last stays known, also to who joins after its death")
    func dead() {
        var world = self.world(3, "0.2.0")
        world.run(for: .seconds(10))
        world.crash(2)
        world.run(for: .seconds(20))
        world.crash(1)
        world.start(1)
        world.run(for: .seconds(20))
        #expect(shown(world, at: 1)["host-2"] == .some("0.2.0"))
    }

    @Test("A former run's word that is stamped later is overruled, and a twin's is not for ever")
    func outdone() throws {
        var world = self.world(1, "0.3.0")
        world.run(for: .seconds(2))
        var roster = try #require(world.hosts[0].process).roster
        let clock = world.hosts[0].clock
        var outbox = RosterOutbox()
        let own = world.hosts[0].id
        let former = NodeNotice(
            bootTag: 1, version: AgentVersion("0.2.0"), keys: [KeyHint(rawValue: 7)])
        for word in 1...40 {
            let standing = try #require(roster.node.entry(.notice(of: own)))
            let entry = Entry(
                key: .notice(of: own), stamp: Stamp(ticks: standing.stamp.ticks + 1, writer: own),
                payload: former.encoded())
            outbox.gossip.events.append(.entry(entry))
            roster.handle(
                .gossip(.wake), at: clock.monotonic(at: world.time), wall: clock.wall(at: world.time),
                into: &outbox)
            let next = try #require(roster.node.entry(.notice(of: own)))
            // The first word of this run was that of its start.
            #expect((next.stamp > standing.stamp) == (word < NoticeBoard.writesMax))
            #expect(NodeNotice(decoding: next.payload)?.version?.text == "0.3.0")
        }
    }
}
