import AgentSettings
import ArgumentParser

struct KeygenCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keygen",
        abstract: "Print a new group key: 32 random bytes in base64.",
        discussion: """
            Every node of a mesh needs the same key. Put it in a file that only member-agent may read, and set \
            --group-key-file or ROLLCALL_GROUP_KEY_FILE to its path.
            """)

    func run() { print(String(decoding: GroupKeyText.make(), as: UTF8.self)) }
}
