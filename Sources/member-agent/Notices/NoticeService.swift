import GossipCore
import Logging
import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle

/// Tells the webhooks what is wrong. One node tells what all know, the notifier. Each node tells what only it knows.
struct NoticeService: Service {
    let gossip: GossipLoop
    let id: NodeID
    let timing: Timing
    let couriers: [NoticeCourier]
    let loop: any EventLoop

    /// The time between two looks.
    static let period = Instant.Span.milliseconds(500)
    /// The time for the last messages. The whole shutdown, with the goodbye and the disk, must take less than 5 s.
    static let finishMax = TimeAmount.seconds(1)

    private struct State {
        var watch = ProblemWatch()
        var duty: NoticeDuty<Notice>
        var changes = DeprecatedChanges()
        var changeDuty: NoticeDuty<DeprecatedChanges.Item>
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var state = State(
                duty: NoticeDuty(own: id, timing: timing), changeDuty: NoticeDuty(own: id, timing: timing))
            while true {
                let isLast = Task.isCancelled
                look(&state)
                if isLast { return }
                try? await Task.sleep(nanoseconds: UInt64(Self.period.nanoseconds))
            }
        }
        await withTaskGroup(of: Void.self) { group in
            for courier in couriers {
                group.addTask { await courier.finish(within: Self.finishMax, on: loop) }
            }
        }
    }

    private func look(_ state: inout State) {
        let picture = gossip.pictures.current
        let now = Clocks.monotonic()
        let news = state.watch.look(at: picture, now: now, wall: Clocks.wall())
        let own = news.filter(\.problem.kind.isLocal)
        let told = state.duty.look(
            news.filter { !$0.problem.kind.isLocal }, isNotifier: picture.status.isNotifier,
            members: picture.members.lazy.map(\.record), at: now)
        let found =
            couriers.contains(where: \.sendsJSON)
            ? state.changes.look(at: picture, now: now, wall: Clocks.wall()) : []
        let changes = state.changeDuty.look(
            found, isNotifier: picture.status.isNotifier, members: picture.members.lazy.map(\.record), at: now
        )
        for courier in couriers { courier.look(own + told, changes: changes, at: now) }
    }
}

extension Agent {
    /// Makes the service.
    /// - Returns: nil if no webhook is set.
    func noticeService(on loops: AgentLoops, log: Logger) -> NoticeService? {
        let node = (name: settings.name, id: id)
        let link = gossip.pictures.current.status.own.http.map {
            "\(certificate == nil ? "http" : "https")://\($0)/"
        }
        var couriers: [NoticeCourier] = []
        if let hook = settings.notices.discord {
            let kind = NoticeCourier.Kind.discord(content: settings.notices.content)
            couriers.append(
                NoticeCourier(kind, to: hook, client: web, node: node, link: link, log: log))
        }
        if let hook = settings.notices.generic {
            couriers.append(NoticeCourier(.generic, to: hook, client: web, node: node, log: log))
        }
        guard !couriers.isEmpty else { return nil }
        return NoticeService(
            gossip: gossip, id: id, timing: settings.profile.timing, couriers: couriers,
            loop: loops.http.next())
    }
}
