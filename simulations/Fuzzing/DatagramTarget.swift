import GossipCore
import Membership
import Sharding

/// What a member with the group key can send: any bytes in place of a prologue and records, in any order and number. They
/// go to a node with clusters and shards, whose peers answer it.
enum DatagramTarget {
    /// A part of an input: `kind 1 | sender 1 | length or milliseconds 2 | bytes`. Before the first one, a byte chooses the
    /// node.
    private enum Step: Int, CaseIterable {
        /// The bytes are sealed as they are.
        case datagram
        /// The records in them get valid signatures first. Otherwise almost every change would end at a signature.
        case signedDatagram
        /// Time passes, at most a second.
        case pause
    }

    private static let pauseMillisecondsMax = 1_000

    static func run(_ input: [UInt8]) {
        var mesh = prepared
        var reader = InputReader(input)
        let target = reader.choice(of: mesh.members.count)
        let others = mesh.members.indices.filter { $0 != target }
        var sealer = RawSealer(boot: BootID(high: 1, low: 1), keyring: mesh.keyring)
        let signer = RecordSigner(
            keys: others.map { mesh.members[$0].key }, attestor: mesh.members[others[0]].roster.node.attestor)
        let key = mesh.members[target].key.publicKey
        while !reader.isAtEnd {
            let step = Step.allCases[reader.choice(of: Step.allCases.count)]
            let sender = others[reader.choice(of: others.count)]
            if step == .pause {
                mesh.run(for: .milliseconds(Int(reader.word(UInt16.self)) % (pauseMillisecondsMax + 1)))
                continue
            }
            var plaintext = Array(reader.bytes().prefix(Limits.plaintextBytesMax))
            if step == .signedDatagram {
                plaintext = signer.signed(plaintext, for: sealer, to: key) ?? plaintext
            }
            mesh.deliver(sealer.sealed(plaintext), from: mesh.members[sender].address, to: target)
            mesh.run(for: .milliseconds(2))
        }
        mesh.run(for: .milliseconds(10))
        mesh.checkAnswer(of: target)
    }

    /// Four nodes, of which three vote, with a cluster and a bot with a shard each.
    static let prepared: Mesh = {
        var settings = Settings()
        settings.applications = [ShardApplication(shards: 8, buckets: 2)]
        var mesh = Mesh(4, settings: settings)
        mesh.run(for: .seconds(5))
        for index in mesh.members.indices {
            mesh.register("bot-\(index)", at: index)
            _ = mesh.ask(index, .connect(settings.applications[0].id, instance: "bot-\(index)"))
        }
        mesh.run(for: .seconds(2))
        return mesh
    }()

    /// What each node receives while the others do what they can do.
    static var seeds: [[UInt8]] {
        let application = prepared.settings.applications[0].id
        let chapters: [(inout Mesh) -> Void] = [
            { $0.run(for: .seconds(1)) },
            { mesh in
                mesh.register("new", at: 3)
                mesh.beat("new", at: 3)
                mesh.beat("bot-1", at: 1)
            },
            { mesh in
                guard
                    case .connected(let session, _, _, _, _, _, _)? = mesh.ask(
                        2, .connect(application, instance: nil))
                else { return }
                _ = mesh.ask(3, .identify(application, session))
                _ = mesh.ask(1, .beat(application, session, SessionReport()))
                _ = mesh.ask(3, .disconnect(application, session, handover: Array(#"{"a":1}"#.utf8)))
            },
            { mesh in _ = mesh.ask(1, .resize(application, shards: 16, .restartingAll)) },
            { mesh in _ = mesh.ask(3) { id, _ in .look(id, .all) } },
            { mesh in _ = mesh.ask(1) { id, _ in .admit(id, names: ["node-3"]) } },
            { mesh in
                _ = mesh.ask(1) { id, secret in
                    guard let key = GroupKey(bytes: secret) else { preconditionFailure("32 bytes are a key") }
                    return .rotateKey(id, key, without: [])
                }
            },
            { mesh in
                mesh.crash(3)
                mesh.run(for: .seconds(10))
                _ = mesh.ask(1) { id, _ in .forget(id, name: "node-3") }
            },
            { mesh in
                mesh.handle(.leave, at: 2)
                mesh.run(for: .seconds(20))
            },
            { mesh in
                mesh.crash(2)
                mesh.restart(2, with: Restored())
                mesh.run(for: .seconds(3))
            },
        ]
        return chapters.flatMap { chapter in
            var mesh = prepared
            mesh.records = true
            chapter(&mesh)
            mesh.run(for: .seconds(1))
            return mesh.members.indices.flatMap { inputs(to: $0, in: mesh) }
        }
    }

    /// One input for some datagrams that the node got one after the other.
    private static func inputs(to target: Int, in mesh: Mesh) -> [[UInt8]] {
        let node = mesh.members[target].roster.node
        var opener = Workbench(
            sender: node.own, target: node.own.id, senderBoot: BootID(high: 2, low: 2),
            ownBoot: BootID(high: 3, low: 3), keyring: node.configuration.keyring)
        var inputs: [[UInt8]] = []
        var input = InputWriter()
        var last = prepared.now
        for var arrival in mesh.arrivals where arrival.to == target && arrival.from < prepared.members.count {
            let count = arrival.bytes.withUnsafeMutableBytes { opener.open($0) }
            guard count > 0 else { continue }
            if input.written.isEmpty { input.byte(UInt8(target)) }
            let pause = Int((arrival.at - last).seconds * 1_000)
            if pause > 10 {
                input.byte(UInt8(Step.pause.rawValue))
                input.byte(0)
                input.word(UInt16(min(pause, pauseMillisecondsMax)))
            }
            last = arrival.at
            input.byte(UInt8(Step.signedDatagram.rawValue))
            input.byte(UInt8(arrival.from < target ? arrival.from : arrival.from - 1))
            input.bytes(RecordSigner.revealed(arrival.bytes, count: count, to: mesh.members[target].key))
            // Long enough for a question, and for what follows from its answer.
            if input.written.count > 2_500 {
                inputs.append(input.written)
                input = InputWriter()
            }
        }
        return input.written.isEmpty ? inputs : inputs + [input.written]
    }
}

extension Mesh {
    mutating func register(_ identity: String, at index: Int) {
        let registration = Registration(
            identity: identity, fleet: "asia", version: "1", scrapeTarget: "host:9191", lease: nil)
        _ = ask(index) { id, secret in .register(id, registration, secret: LeaseSecret(random: secret)) }
    }

    mutating func beat(_ identity: String, at index: Int) {
        var digest = SnapshotDigest()
        digest.guilds = 12
        digest.shards = [DiscordShard(id: "0", isUp: true, latencySeconds: 0.05)]
        _ = ask(index) { id, _ in
            .heartbeat(id, HeartbeatBody(identity: identity, lease: nil, digest: digest))
        }
    }
}
