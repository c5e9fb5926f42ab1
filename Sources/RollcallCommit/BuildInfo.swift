/// The commit that this program was built from; empty outside a git checkout. It has its own module and is never inlined, so a
/// new commit recompiles nothing else.
@inline(never)
package func buildCommit() -> String { stampedCommit }
