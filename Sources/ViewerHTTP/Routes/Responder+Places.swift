import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// `POST /place`: `exec` reports a cluster under a name of its own choice, as it does without `--processes`.
extension Responder {
    func place(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        var beat: HeartbeatBody
        do { beat = try HeartbeatBody.parse(body.readableBytesSpan, names: HostedCluster.samples) } catch {
            return .now(.detail(error.sentence, .badRequest))
        }
        let fleet = call.target.first("fleet") ?? service.picture.status.own.region
        guard (1...RegisterBody.nameBytesMax).contains(fleet.utf8.count) else {
            return .now(.detail("fleet must have 1 to \(RegisterBody.nameBytesMax) bytes", .badRequest))
        }
        beat.standInFleet = fleet
        return later(loop) { [beat] in
            if call.target.first("look") == "yes", !service.look(at: nil) {
                await service.gatherMetrics(for: nil)
            }
            // A place gets its number when it first runs a program.
            if await service.heartbeat(beat) == .unknownIdentity, beat.digest?.uptimeSeconds ?? 0 > 0,
                registerLimiter.take(call.remoteKey, now: Clocks.nanoseconds()) == nil,
                await service.waitForImport()
            {
                _ = await service.register(
                    Registration(
                        identity: beat.identity, fleet: fleet, version: Registration.standInVersion,
                        scrapeTarget: "", lease: nil))
                _ = await service.heartbeat(beat)
            }
            return share(of: call.bots, fleet: fleet)
        }
    }

    private func share(of application: ApplicationID, fleet: String) -> Reply {
        let facts = HostFacts(service.picture, application)
        var document = JSONWriter(capacity: 128)
        document.object { json in
            json.field("fleet", fleet)
            json.field("nodes", facts.nodes)
            json.field("heartbeat_interval", configuration.heartbeatInterval)
            json.key("shards")
            if let shards = facts.shards { json.number(shards) } else { json.null() }
        }
        return .json(document)
    }
}
