import Membership
import Sharding

extension Rollout {
    /// Says which version has replaced which; nil if none is known.
    static func change(from former: [String: String], to present: [String: String]) -> String? {
        let (old, new) = (Set(former.values), Set(former.keys.compactMap { present[$0] }))
        guard !new.isEmpty, old.union(new) != [""] else { return nil }
        func name(_ versions: Set<String>) -> String {
            Phrase.list(versions.sorted().map { "\($0.isEmpty ? "unknown" : $0)" }).plain
        }
        guard new.count == 1 else { return "The clusters run different versions now: \(name(new))" }
        return old == new
            ? "The version is still \(name(new))"
            : "Version \(name(new)) has replaced \(name(old.subtracting(new)))"
    }
}

extension StepCheck {
    /// By the identity of the cluster.
    func versions(in pool: ShardPool) -> [String: String] {
        picture.fleets.flatMap(\.clusters).reduce(into: [:]) {
            if !$1.isRetired, $1.block?.application == pool.application {
                $0[$1.identity] = $1.block?.version
            }
        }
    }
}
