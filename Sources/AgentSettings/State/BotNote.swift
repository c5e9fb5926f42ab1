import Console
import GossipRuntime

/// A file in the state directory, with the id of the bot that its shards and numbers belong to.
package struct BotNote {
    package let directory: String

    package init(directory: String) {
        self.directory = directory
    }

    package var path: String { directory + "/bot" }

    package var bot: UInt64? {
        (try? FileAccess.read(path)).flatMap { UInt64(TypedText.value(String(decoding: $0, as: UTF8.self))) }
    }

    /// Does nothing if the state has its bot.
    package func claim(for bot: UInt64) {
        if self.bot == nil { try? FileAccess.writeSecret(Array("\(bot)\n".utf8), to: path) }
    }

    /// - Returns: nil unless the state is of another bot.
    package func warning(for other: UInt64) -> String? {
        guard let bot, bot != other else { return nil }
        return """
            the bot token is of the bot \(other), but the shards and numbers of this node are of the bot \(bot); give the new \
            bot a mesh or an --application of its own; if it replaces the former one, delete \(path) and run `member-agent resize`
            """
    }
}
