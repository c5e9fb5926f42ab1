import ArgumentParser
import Console
import GossipRuntime

/// The answer to a word that is no command: the one that was probably meant, and a list of all.
enum UnknownCommand {
    /// Words from other programs, and what they are here.
    private static let synonyms = [
        "join": "`run --join`", "startup": "`service install`", "deploy": "`restart --all`",
        "version": "`--version`",
        "reload": "`systemctl reload rollcall`, which sends SIGHUP",
        "restart": "`systemctl restart rollcall`",
        "check": "`doctor` or `check-config`", "validate": "`check-config`", "health": "`doctor`",
        "info": "`status`",
        "list": "`members`", "ls": "`members`", "nodes": "`members`", "ps": "`members`",
        "bots": "`view`", "clusters": "`view`", "scale": "`resize`", "remove": "`forget`", "rm": "`forget`",
    ]

    private static let commands = MemberAgent.configuration.subcommands.map {
        (name: $0.configuration.commandName ?? "", abstract: $0.configuration.abstract)
    }

    /// - Parameter arguments: of the command line, without the name of the program.
    /// - Returns: nil if they begin with a command or a flag.
    static func failure(_ arguments: [String]) -> Failure? {
        guard let word = arguments.first, !word.hasPrefix("-"), word != "help",
            !commands.contains(where: { $0.name == word })
        else { return nil }
        let guess = suggestion(for: word).map { " Did you mean \($0)?" } ?? ""
        let width = (commands.map(\.name.count).max() ?? 0) + 2
        let list = commands.map { command in
            "  " + command.name + String(repeating: " ", count: width - command.name.count) + command.abstract
        }
        return .usage(
            "There is no command '\(word)'.\(guess)\n\nCommands:\n" + list.joined(separator: "\n"))
    }

    private static func suggestion(for word: String) -> String? {
        let word = word.lowercased()
        if let synonym = synonyms[word] { return synonym }
        return Spelling.nearest(to: word, among: commands.map(\.name)).map { "`\($0)`" }
    }
}
