// Release 0.5.0 has the public names of 0.4.0. It adds that one import is enough for them.
import GossipRuntime

private func joiningWithOneImport() async throws(MeshError) {
    let (key, timing): (GroupKey, Timing) = (.random(), .lan)
    let mesh: Mesh = try await Mesh.join(name: "", key: key, bind: "", timing: timing)
    let _: (NodeID, Address) = (mesh.id, mesh.address)
}
