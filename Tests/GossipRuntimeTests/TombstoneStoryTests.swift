import GossipCore
import TestTraits
import Testing

@testable import GossipRuntime

/// Each story begins with two members that share the keys `kept` and `gone`, which `away` wrote.
@Suite("Tombstones are collected safely")
struct TombstoneStoryTests {
    private let world = World()
    private let home: World.Member
    private let away: World.Member
    private let kept: [String: [UInt8]] = ["kept": [1]]

    init() throws {
        (home, away) = try (world.add(), world.add())
        for key in ["kept", "gone"] { try world.set(key, [1], at: away) }
        world.settle(on: ["kept": [1], "gone": [1]])
        world.run(seconds: 1)
    }

    private func removeAndCollect(at member: World.Member) throws {
        try world.set("gone", nil, at: member)
        try world.churn(at: member)
        try #require(!member.holds("gone"))
    }

    @Test("Churn takes bounded memory and disk while a member is dead")
    func bounded() throws {
        let third = try world.add()
        away.crash()
        for _ in 0..<3 {
            for member in [home, third] { try world.churn(60, at: member) }
            world.settle(on: ["kept": [1], "gone": [1]])
            for member in [home, third] { #expect(member.node.usage.entries < 20 && member.disk.count < 40) }
        }
    }

    @Test("A member that returns after a year revives nothing, not even for a moment")
    func returning() throws {
        away.crash()
        try removeAndCollect(at: home)
        world.now = world.now + .seconds(365 * 86_400)
        world.check = { [home] _ in #expect(home.values["gone"] == nil) }
        for member in [home, away] { try world.start(member) }
        world.settle(on: kept)
    }

    @Test(
        "Writes that a member made while cut off survive, whatever its clock says", arguments: [-900, 0, 900])
    func cutOff(days: Int) throws {
        (away.side, away.clockDaysAhead) = (1, days)
        try world.set("new", [2], at: away)
        try world.set("kept", nil, at: away)
        try world.churn(at: away)
        try removeAndCollect(at: home)
        world.run(seconds: 30)
        world.heal()
        world.settle(on: ["new": [2]])
    }

    @Test("A write that has not spread survives the collection of the writes around it")
    func hole() throws {
        away.side = 1
        try world.set("missed", [2], at: away)
        try world.start(away)
        try world.set("gone", [2], at: away)
        away.side = 0
        world.check = { [home, away] _ in if home.values["gone"] == [2] { away.side = 1 } }
        world.run(seconds: 5)
        world.check = { _ in }
        try #require(home.values["gone"] == [2] && !home.holds("missed"))
        try removeAndCollect(at: home)
        world.heal()
        world.settle(on: ["kept": [1], "missed": [2]])
    }

    @Test(
        "A write that the remover never saw loses against the tombstone, and survives its collection",
        arguments: [false, true])
    func concurrent(isCollected: Bool) throws {
        away.side = 1
        try world.set("gone", [2], at: away)
        world.run(seconds: 1)
        if isCollected { try removeAndCollect(at: home) } else { try world.set("gone", nil, at: home) }
        world.heal()
        world.settle(on: isCollected ? ["kept": [1], "gone": [2]] : kept)
    }

    @Test("Two meshes that merge keep the keys of both")
    func merging() throws {
        let stranger = try world.add()
        (stranger.side, stranger.clockDaysAhead) = (1, -30)
        try world.set("theirs", [2], at: stranger)
        try world.churn(at: stranger)
        try removeAndCollect(at: home)
        world.heal()
        world.settle(on: ["kept": [1], "theirs": [2]])
    }

    @Test("A crash right after a removal loses no record of it")
    func crash() throws {
        away.crash()
        try world.set("gone", nil, at: home)
        try world.start(home)
        try world.churn(at: home)
        try world.start(away)
        world.settle(on: kept)
    }

    @Test("A value stays removed although no member that saw it is left", arguments: [false, true])
    func generations(isLeaving: Bool) throws {
        away.crash()
        try world.set("gone", [2], at: home)
        let heir = try world.add()
        world.run(seconds: 2)
        if isLeaving { world.read(.leave, at: home) }
        world.run(seconds: isLeaving ? 5 : 10)
        home.crash()
        try removeAndCollect(at: heir)
        try world.start(away)
        world.settle(on: kept)
    }

    @Test("An overwritten key never vanishes while its new value is on the way")
    func overwritten() throws {
        world.limits.keysMax = 1_000
        try world.start(home)
        let (keys, large) = ((0..<500).map { "\($0)" }, [UInt8](repeating: 2, count: 700))
        for key in keys { try world.set(key, [1], at: home) }
        world.settle(on: home.values)
        away.side = 1
        for key in keys { try world.set(key, large, at: home) }
        world.run(seconds: 20)
        world.lossPercent = 20
        world.heal()
        for _ in 0..<10 {
            world.run(seconds: 1)
            #expect(away.values.count == 502)
        }
        world.settle(on: home.values)
    }

    @Test("A write that a crash takes back retires nothing")
    func hungDisk() throws {
        home.isDiskHung = true
        try world.set("kept", [2], at: home)
        world.run(seconds: 15)
        try world.start(home)
        world.run(seconds: 5)
        world.settle(on: ["kept": [1], "gone": [1]])
    }

    @Test("A key that is set again wins against its collected past, which a fast clock stamped")
    func setAgain() throws {
        away.clockDaysAhead = 900
        try world.set("gone", [2], at: away)
        let stale = try world.add()
        world.settle(on: ["kept": [1], "gone": [2]])
        stale.side = 1
        try removeAndCollect(at: away)
        world.run(seconds: 3)
        try #require(!home.holds("gone"))
        try world.set("gone", [3], at: home)
        world.check = { [stale] _ in #expect(stale.values["gone"] != nil) }
        world.heal()
        world.settle(on: ["kept": [1], "gone": [3]])
    }

    @Test("A clock that is set back reuses no stamp")
    func clockSetBack() throws {
        away.clockDaysAhead = 5
        try world.start(away)
        try world.set("early", [2], at: away)
        away.clockDaysAhead = 0
        try world.start(away)
        try world.set("gone", nil, at: away)
        away.clockDaysAhead = 6
        try world.churn(at: away)
        world.run(seconds: 5)
        world.settle(on: ["kept": [1], "early": [2]])
    }

    @Test("A member whose map is crowded still takes the ledger, and refuses new keys with an error", .slow)
    func crowded() throws {
        for number in 0..<Limits.unreservedEntriesMax {
            let key = EntryKey(space: Keyspace(rawValue: 100), bytes: Array("\(number)".utf8))
            away.disk[key] = Entry(
                key: key, stamp: Stamp(ticks: 1, writer: home.key.id), payload: [], proof: [0])
        }
        away.crash()
        try removeAndCollect(at: home)
        try world.start(away)
        world.run(seconds: 3)
        try world.churn(at: home)
        world.run(seconds: 3)
        #expect(away.values == kept)
        #expect(throws: MeshError.self) { try world.set("more", [], at: away) }
    }

    @Test("A peer that never answers does not keep a removed value in the map")
    func silentPeer() throws {
        var search = SuccessorSearch(firstID: 0)
        let version = SuccessorSearch.Version(keyHash: 1, stamp: Stamp(ticks: 1, writer: away.key.id))
        search.add(version)
        var removedIn: [Int] = []
        for number in 0..<400 {
            let round = search.advance(peers: [home.key.id, away.key.id]) { _ in true }
            if round.removed == [version] { removedIn.append(number) }
            for case .send(home.key.id, let question) in round.sends {
                let answer = search.onMessage(question, from: home.key.id) { _ in false }
                _ = search.onMessage(try #require(answer), from: home.key.id) { _ in false }
            }
        }
        #expect(removedIn.count == 1 && removedIn[0] >= 300 && search.isIdle)
    }

    @Test("Pages that were rewritten do not come back")
    func oldPages() throws {
        try world.churn(at: away)
        world.settle(on: away.values)
        let page = try #require(away.node.entries(in: Ledger.space).first).key
        away.side = 1
        try world.churn(30, at: home)
        world.check = { [home] _ in #expect(home.node.entry(page) == nil) }
        world.heal()
        world.settle(on: home.values)
    }

    @Test("Only keys with a value count against the limit")
    func full() throws {
        for number in 0..<98 { try world.set("\(number)", [], at: home) }
        let error = #expect(throws: MeshError.self) { try world.set("more", [], at: home) }
        #expect(error?.description == "The map is full: it has 100 keys. Remove some.")
        try world.set("kept", [2], at: home)
        try world.set("gone", nil, at: home)
        try world.churn(at: home)
    }

    @Test("A full ledger drops its oldest ranges, loses no key, and still records the removal of an old one")
    func fullLedger() throws {
        world.limits.rangesMax = 12
        away.crash()
        for _ in 0..<40 {
            try world.start(home)
            try world.churn(3, at: home)
        }
        #expect(
            StampSet(home.node.entries(in: Ledger.space).flatMap { Ledger.ranges(in: $0.payload) }).ranges
                .count <= 12)
        try removeAndCollect(at: home)
        try world.start(away)
        world.settle(on: kept)
    }
}

@Suite("Tombstones and releases before 0.6.0")
struct OutdatedMemberTests {
    private let world = World()

    @Test("A directory full of tombstones gets room, and what was replaced before the upgrade stays gone")
    func upgrade() throws {
        let (home, away) = try (world.add(isOutdated: true), world.add(isOutdated: true))
        for key in ["kept", "removed", "overwritten"] { try world.set(key, [1], at: away) }
        world.settle(on: away.values)
        away.crash()
        try world.set("removed", nil, at: home)
        try world.set("overwritten", [2], at: home)
        try world.churn(97, at: home)
        try world.start(home)
        #expect(home.values == ["kept": [1], "overwritten": [2]])
        world.run(seconds: 20)
        try world.set("overwritten", nil, at: home)
        try world.churn(120, at: home)
        try #require(!home.holds("removed") && !home.holds("overwritten"))
        try world.start(away)
        world.settle(on: ["kept": [1]])
    }

    @Test("An outdated member keeps the same map, also after an absence, until it is upgraded")
    func mixed() throws {
        let (new, old) = try (world.add(), world.add(isOutdated: true))
        for key in ["kept", "gone"] { try world.set(key, [1], at: old) }
        try world.churn(at: old)
        world.settle(on: old.values)
        old.crash()
        world.run(seconds: 20)
        try world.set("gone", nil, at: new)
        try world.churn(at: new)
        try world.start(old, isOutdated: true)
        world.settle(on: ["kept": [1]])
        let error = #expect(throws: MeshError.self) { try world.churn(100, at: new) }
        #expect(error?.description.contains("before 0.6.0") == true)
        world.settle(on: ["kept": [1]])
        try world.start(old)
        world.run(seconds: 2)
        try world.churn(at: new)
        world.run(seconds: 65)
        world.settle(on: ["kept": [1]])
        #expect(old.node.usage.entries < 30)
    }

    @Test("A member that missed a collection and is rolled back revives nothing", arguments: [false, true])
    func rollback(missesRemoval: Bool) throws {
        let (home, away) = try (world.add(), world.add())
        try world.set("key", [1], at: away)
        try world.churn(at: away)
        world.settle(on: ["key": [1]])
        away.crash()
        if missesRemoval { try world.set("key", nil, at: home) }
        try world.churn(30, at: home)
        try world.start(away, isOutdated: true)
        try world.set("new", [2], at: away)
        guard missesRemoval else { return world.settle(on: ["key": [1], "new": [2]]) }
        world.run(seconds: 20)
        #expect(home.values == ["new": [2]] && away.values["key"] == [1])
        try world.start(away)
        world.settle(on: ["new": [2]])
    }
}
