import GossipRuntime

/// Records the state directory of this user's service, so that commands find its node from any shell.
package struct ServiceNote {
    /// It depends on the home directory alone, since other variables differ between shells.
    package let directory: String

    package init(home: String) { directory = home + "/.local/state/rollcall-service" }

    package var path: String { directory + "/state-directory" }

    /// nil if no service is installed.
    package var stateDirectory: String? {
        (try? FileAccess.read(path)).map { String(decoding: $0, as: UTF8.self) }
    }
}
