package import AgentSettings
package import GossipCore
package import GossipRuntime

/// What `init` prints at its end: the join code, and the tokens for bots and people.
package struct NextSteps {
    let setup: HostSetup
    /// Of this host; nil if it does not run, or belongs to no mesh yet.
    package var node: HostNode?
    /// With which this host joined, if its node is no voter.
    package var invitation: Invitation?
    /// Whether `member-agent start` has run the bot until now.
    var isAfterStart = false

    package init(
        setup: HostSetup, node: HostNode? = nil, invitation: Invitation? = nil, isAfterStart: Bool = false
    ) {
        self.setup = setup
        self.node = node
        self.invitation = invitation
        self.isAfterStart = isAfterStart
    }

    /// The nodes remember all others. The first addresses are only for the time before that.
    package static let joinMax = 5

    package func show() throws(Failure) {
        var code = try setup.joinCode()
        code.lineage = node?.lineage.description
        // The configured hosts may all be gone, so at least one living node gets in.
        let others = node?.addresses.filter { !code.join.contains($0) } ?? []
        if !others.isEmpty {
            code.join = Array((code.join.prefix(Self.joinMax - 1) + others).prefix(Self.joinMax))
        }
        let invitation = node?.invitation ?? invitation
        code.invitation = invitation.map { String(decoding: Base64.encode($0.bytes), as: UTF8.self) }
        print(
            """

            To add a host, install Rollcall there, and run:

              sudo member-agent init --join

            It asks for this code, which contains the secrets of the mesh:

              \(try code.text())
            """)
        if invitation == nil || node?.isClosed == false {
            print(
                """

                When all hosts are there, choose which of them can become voters. Run this at a voter:

                  sudo member-agent admit NAME ...
                """)
        }
        if isAfterStart { showBotStart() } else { try showTokens(of: code) }
        try showView(of: code)
    }

    private func showBotStart() {
        print(
            setup.service.isInstalled
                ? """

                To run the bot again, put DISCORD_TOKEN, BOT_DIRECTORY and BOT_COMMAND into /etc/rollcall/bot.env, and run:

                  sudo systemctl enable --now rollcall-bot@$USER
                """
                : """

                To run the bot again, set SECRET_KEY to the token in \(setup.directory)/worker.token, and run:

                  member-agent exec --processes auto --max-processes 256 --restart always --rest-limit 50 -- PROGRAM
                """)
    }

    private func showTokens(of code: JoinCode) throws(Failure) {
        let url = try setup.botURL()
        print(
            """

            To connect an argus-dpy bot on this host, set these variables for it:

              ARGUS_FLEET_URL=\(url)
              ARGUS_FLEET_TOKEN=\((code.workerToken ?? code.token).prefix { $0 != "," })
              ARGUS_FLEET_GROUP=\(try setup.region())

            """)
        print(
            code.maxShards != nil || node?.hasShards == true
                ? """
                For a shard, the bot also needs that token as SECRET_KEY. The unit rollcall-bot@USER passes it on, and runs \
                the command in /etc/rollcall/bot.env.
                """
                : "If Rollcall is to give out shards, run `sudo member-agent init --max-shards N`.")
        if code.workerToken == nil {
            print(
                "That token can also stop nodes. docs/operating/secrets.md says how to give bots one that cannot."
            )
        }
    }

    private func showView(of code: JoinCode) throws(Failure) {
        let url = try setup.botURL()
        guard let token = code.readToken else { return }
        print(
            """

            To see the view, open this address. Its token can only read, so give that one to Prometheus too:

              \(url)/?token=\(token.prefix { $0 != "," })
            """)
    }
}
