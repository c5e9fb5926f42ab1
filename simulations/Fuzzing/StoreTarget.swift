import GossipCore
import Membership
import Sharding

/// What a node may find in its store: rows of the voters, entries of the map and records of members, with any contents. The
/// node starts with them, or refuses them with an error.
enum StoreTarget {
    private enum Row: Int, CaseIterable { case voting, entry, member }

    static func run(_ input: [UInt8]) {
        var mesh = DatagramTarget.prepared
        let restored = restored(from: input, mesh)
        // An operator may recover the voters from it.
        _ = try? VoterRecovery([VoterRecovery.State(owner: mesh.members[0].key.id, restored: restored)])
        do throws(VotingRestoreError) {
            try restored.check()
        } catch {
            return
        }
        mesh.restart(0, with: restored)
        mesh.run(for: .milliseconds(500))
        _ = mesh.assessment(0)
        mesh.checkAnswer(of: 0)
    }

    private static func restored(from input: [UInt8], _ mesh: Mesh) -> Restored {
        var restored = Restored()
        var reader = InputReader(input)
        while !reader.isAtEnd {
            switch Row.allCases[reader.choice(of: Row.allCases.count)] {
            case .voting: restored.rows.append(VotingRow(key: reader.bytes(), value: reader.bytes()))
            case .entry:
                let key = EntryKey(space: Keyspace(rawValue: reader.byte()), bytes: reader.bytes())
                let writer = mesh.members[reader.choice(of: mesh.members.count)].key
                var entry = Entry(
                    key: key, stamp: Stamp(ticks: reader.word(), writer: writer.id), payload: reader.bytes())
                entry.sign(by: writer)
                restored.entries.append(entry)
            case .member:
                var record = mesh.members[reader.choice(of: mesh.members.count)].roster.node.own
                record.state = MemberState.allCases[reader.choice(of: MemberState.allCases.count)]
                record.incarnation = Incarnation(reader.word())
                record.forgottenAt = WallTime(milliseconds: reader.word())
                record.name = String(decoding: reader.bytes(), as: UTF8.self)
                // The agent refuses a store with a longer name.
                if record.name.utf8.count <= Limits.nameBytesMax { restored.members.append(record) }
            }
        }
        return restored
    }

    /// The store of a node that has lived for a while, and each of its rows.
    static var seeds: [[UInt8]] {
        var mesh = Mesh(4, settings: DatagramTarget.prepared.settings)
        mesh.records = true
        mesh.run(for: .seconds(5))
        mesh.register("bot", at: 0)
        mesh.beat("bot", at: 0)
        _ = mesh.ask(0, .connect(mesh.settings.applications[0].id, instance: "bot"))
        mesh.handle(.leave, at: 3)
        mesh.run(for: .seconds(20))
        let restored = mesh.members[0].disk.restored
        let rows = restored.rows.map { row in
            write(.voting) { input in
                input.bytes(row.key)
                input.bytes(row.value ?? [])
            }
        }
        let entries = restored.entries.map { entry in
            write(.entry) { input in
                input.byte(entry.key.space.rawValue)
                input.bytes(entry.key.bytes)
                input.byte(place(of: entry.stamp.writer, in: mesh))
                input.word(entry.stamp.ticks)
                input.bytes(entry.payload)
            }
        }
        let members = restored.members.map { record in
            write(.member) { input in
                input.byte(place(of: record.id, in: mesh))
                input.byte(UInt8(MemberState.allCases.firstIndex(of: record.state) ?? 0))
                input.word(record.incarnation.number)
                input.word(record.forgottenAt.milliseconds)
                input.bytes(Array(record.name.utf8))
            }
        }
        let all = rows + entries + members
        return all + [Array(all.joined()), Array(rows.joined()), Array((entries + members).joined())]
    }

    private static func place(of id: NodeID, in mesh: Mesh) -> UInt8 {
        UInt8(mesh.members.firstIndex { $0.key.id == id } ?? 0)
    }

    private static func write(_ row: Row, _ body: (inout InputWriter) -> Void) -> [UInt8] {
        var input = InputWriter()
        input.byte(UInt8(row.rawValue))
        body(&input)
        return input.written
    }
}
