import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// `POST /place`: `exec` reports for one of its places, which is a cluster, and learns what it needs for its share of the pool.
extension Responder {
    /// `exec` does not know `--namespace`.
    private static let placeSamples = SampleNames(namespace: "discord")

    func place(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        var beat: HeartbeatBody
        do { beat = try HeartbeatBody.parse(body.readableBytesSpan, names: Self.placeSamples) } catch {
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
        let picture = service.picture
        let living = picture.members.map(\.record).filter { !$0.state.isGone }
        let drained = picture.nodeNotices.values(of: living) { $0.isDrained }.count { $0 == true }
        let pool = picture.pools.first { $0.application == application }
        var document = JSONWriter(capacity: 128)
        document.object { json in
            json.field("fleet", fleet)
            json.field("nodes", living.count - drained)
            json.field("heartbeat_interval", configuration.heartbeatInterval)
            json.key("shards")
            if let size = pool?.size, pool?.source != .stale { json.number(size.shards) } else { json.null() }
        }
        return .json(document)
    }
}
