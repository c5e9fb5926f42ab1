import ServiceLifecycle

/// Runs the sample bots until the demo ends.
struct SampleBots: Service {
    let bots: [SampleBot]

    static let stagger = Duration.milliseconds(250)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withTaskGroup(of: Void.self) { tasks in
                for (position, bot) in bots.enumerated() {
                    tasks.addTask {
                        // Staggered, so that bot 1 becomes cluster #1.
                        try? await Task.sleep(for: Self.stagger * position)
                        await bot.run()
                    }
                }
            }
        }
    }
}
