import GossipRuntime
import Operations

/// A host that has belonged to a mesh founds no other by itself (docs/start/install.md).
extension RunSettings {
    package var meshNote: MeshNote {
        MeshNote(stateDirectory: stateDirectory, configuration: configuration?.path)
    }

    /// Whether this is the first host of a mesh that `init` of version 0.4 or older set up. That `init` started the node at
    /// once, and recorded the mesh nowhere. Today's `init` writes `bootstrap_expect`, and later `lineage`.
    private var isFirstHostOfFormerInit: Bool {
        configuration?.isFromInit == true && join.count == 1 && bootstrapExpect == nil && lineage == nil
    }

    /// Whether only the `MeshNote` keeps this node from founding a mesh with an empty state directory.
    package var foundsWithoutState: Bool {
        lineage == nil && !isFirstHostOfFormerInit && (bootstrapExpect == 1 || founder != nil)
    }

    /// The settings for a node whose state has no voters. If its host has belonged to a mesh, it only looks for that one.
    package func withoutState() -> RunSettings {
        let note = meshNote
        guard !note.files.isEmpty || lineage != nil || isFirstHostOfFormerInit else { return self }
        var settings = self
        settings.bootstrapExpect = 0
        settings.join += note.peers.filter { !join.contains($0) }
        if let configuration, configuration.isFromInit {
            var words = ["member-agent", "init", "--new-mesh"]
            let directory = HostSetup.directory(ofConfiguration: configuration.path)
            if directory != HostSetup.usualDirectory { words += ["--directory", directory] }
            if stateDirectory != HostService(unit: "rollcall").stateDirectory {
                words += ["--state-dir", stateDirectory]
            }
            settings.newMeshCommand = Phrase.shell(words)
        } else if lineage == nil {
            settings.newMeshCommand = Phrase.shell(["rm"] + note.files)
        }
        return settings
    }
}
