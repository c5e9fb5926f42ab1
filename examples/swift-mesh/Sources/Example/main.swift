// Three members form a mesh, share a value, and see one of them die. Real members would each run on a host of their own.
import GossipRuntime

let key = GroupKey.random()
let ash = try await Mesh.join(name: "ash", key: key, bind: "127.0.0.1:0")
let seeds = ["\(ash.address)"]
let elm = try await Mesh.join(name: "elm", key: key, bind: "127.0.0.1:0", seeds: seeds)
let oak = try await Mesh.join(name: "oak", key: key, bind: "127.0.0.1:0", seeds: seeds)

for await _ in elm.events where elm.members.count == 3 { break }
print("members:", elm.members.map(\.name).sorted())

try await oak.set("blue".utf8, for: "colour")
for await case .value(key: "colour", let value?) in elm.events {
    print("elm reads the colour:", String(decoding: value, as: UTF8.self))
    break
}

await oak.stop()  // Without a goodbye, as in a crash.
for await case .member(let member) in elm.events where member.state == .dead {
    print("elm sees that \(member.name) is dead")
    break
}

await elm.leave()
await ash.leave()
