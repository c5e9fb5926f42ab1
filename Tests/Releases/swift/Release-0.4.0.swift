// Every public name of release 0.4.0, with its type. `scripts/test-library` compiles this file, and nothing calls it.
import FoundationEssentials
import GossipCore
import GossipRuntime
import Logging

private func plain(_: some Hashable & Sendable) {}
private func ordered(_: some Hashable & Comparable & Sendable & CustomStringConvertible) {}

private func keys() {
    let key: GroupKey = .random()
    let _: [GroupKey?] = [GroupKey(base64: key.base64), GroupKey(bytes: [UInt8]())]
    let _: any Sendable & CustomStringConvertible & CustomReflectable = key
}

private func joining(key: GroupKey, logger: Logger) async throws(MeshError) {
    let _: Mesh = try await Mesh.join(name: "", key: key, bind: "")
    for timing: Timing in [.local, .lan, .wan] {
        plain(timing)
        let _: any Sendable = try await Mesh.join(
            name: "", key: key, bind: "", seeds: [""], advertise: String?.none, stateDirectory: String?.none,
            timing: timing, logger: logger)
    }
}

private func running(_ mesh: Mesh) async throws(MeshError) {
    let _: (Int, Int) = (Mesh.keyBytesMax, Mesh.valueBytesMax)
    let _: ([Mesh.Member], Bool, MeshError?) = (mesh.members, mesh.isSynchronised, mesh.failure)
    let _: (any LocalizedError & CustomStringConvertible)? = mesh.failure
    ordered(mesh.id as NodeID)
    var address: Address = mesh.address
    address.port = UInt16(address.ip.count)
    ordered(address)

    try await mesh.set("".utf8, for: "")
    try await mesh.set(Data(), for: "")
    try await mesh.removeValue(for: "")
    let _: ([String: [UInt8]], [UInt8]?) = (mesh.values, mesh.value(for: ""))

    await mesh.leave()
    let _: Bool = await mesh.leave()
    await mesh.stop()
}

/// The switches have no default, as a program's may have none.
private func following(_ mesh: Mesh) async {
    let events: Mesh.Events = mesh.events
    let _: any Sendable = events
    let iterator: Mesh.Events.Iterator = events.makeAsyncIterator()
    let _: Mesh.Event? = await iterator.next()
    for await event in events {
        plain(event)
        switch event {
        case .member(let member):
            plain(member)
            plain(member.state)
            let _: any Identifiable<NodeID> = member
            let _: (String, Address, Mesh.Member.State) = (member.name, member.address, member.state)
            switch member.state {
            case .alive, .suspect, .dead, .left: break
            }
        case .value(key: let key, let bytes):
            let _: (String, [UInt8]?) = (key, bytes)
        }
    }
}
