import AgentSettings
import GossipCore
import GossipRuntime
import Integrations
import Logging
import Membership
import NIOCore
import NIOPosix
import Operations
import ServiceLifecycle
import ViewerHTTP

/// Tells the webhooks what is wrong. One node tells what all know, the notifier. Each node tells what only it knows.
struct NoticeService: Service {
    let gossip: GossipLoop
    let subscription: Chronicle.Subscription
    let id: NodeID
    let timing: Timing
    let couriers: [NoticeCourier]
    let loop: any EventLoop
    let alarmsPath: String
    let disk: NIOThreadPool
    let log: Logger

    /// The time for the last messages. The whole shutdown, with the goodbye and the disk, must take less than 5 s.
    static let finishMax = TimeAmount.seconds(1)

    private struct State {
        var watch: ProblemWatch
        var open: OpenAlarms
        var failures: [HostReport.WebhookFailure] = []
        var duty: NoticeDuty<Notice>
        var changes = DeprecatedChanges()
        var changeDuty: NoticeDuty<DeprecatedChanges.Item>
    }

    func run() async throws {
        var open = await cancelWhenGracefulShutdown {
            let restored = loadAlarms()
            var state = State(
                watch: ProblemWatch(restoring: restored), open: restored,
                duty: NoticeDuty(own: id, timing: timing), changeDuty: NoticeDuty(own: id, timing: timing))
            while true {
                let isLast = Task.isCancelled
                look(&state)
                if isLast { return state.open }
                try? await Task.sleep(nanoseconds: UInt64(ProblemWatch.period.nanoseconds))
            }
        }
        await withTaskGroup(of: Void.self) { group in
            for courier in couriers {
                group.addTask { await courier.finish(within: Self.finishMax, on: loop) }
            }
        }
        record([], in: &open)
    }

    private func loadAlarms() -> OpenAlarms {
        guard FileAccess.exists(alarmsPath) else { return OpenAlarms() }
        do {
            return try OpenAlarms(decoding: FileAccess.read(alarmsPath, bytesMax: OpenAlarms.fileBytesMax))
        } catch {
            log.warning(
                "cannot read the open alarms; they may get no all-clear", metadata: ["file": "\(alarmsPath)"])
            return OpenAlarms()
        }
    }

    /// Saves in the background: a slow or full disk must not delay an alarm.
    private func record(_ queued: [Notice], in open: inout OpenAlarms) {
        let former = open
        open.onQueued(queued)
        if couriers.allSatisfy(\.isIdle) { open.onQueuesDrained() }
        guard open != former else { return }
        disk.submit { [open] _ in
            do {
                try FileAccess.writeSecret(open.encoded(), to: alarmsPath)
            } catch {
                log.warning("cannot save the open alarms", metadata: ["reason": "\(error)"])
            }
        }
    }

    private func look(_ state: inout State) {
        let batch = gossip.changes(for: subscription)
        let picture = batch.assessment.picture
        let now = Clocks.monotonic()
        let news = state.watch.look(at: batch, now: now)
        let told = state.duty.look(
            news.filter { !$0.problem.kind.isLocal }, isNotifier: picture.status.isNotifier,
            members: picture.members.lazy.map(\.record), at: now)
        let found =
            couriers.contains(where: \.sendsJSON)
            ? state.changes.look(at: batch, now: now) : []
        let changes = state.changeDuty.look(
            found, isNotifier: picture.status.isNotifier, members: picture.members.lazy.map(\.record), at: now
        )
        let own = news.filter { $0.problem.kind.isLocal || state.open.owes($0) && !told.contains($0) }
        // A new notifier's backlog comes first, because a message has the headline of its last notice.
        for courier in couriers { courier.look(told + own, changes: changes, at: now) }
        record(told + own, in: &state.open)
        let failures = couriers.compactMap(\.failure)
        if failures != state.failures {
            let hasOther = !failures.isEmpty && failures.count < couriers.count
            gossip.mailbox.tell(.webhookFailures(failures, hasOther: hasOther))
        }
        state.failures = failures
    }
}

extension Agent {
    /// Makes the service.
    /// - Returns: nil if no webhook is set.
    func noticeService(on loops: AgentLoops, log: Logger) -> NoticeService? {
        let node = (name: settings.name, id: id)
        let link: @Sendable () -> String? = {
            gossip.pictures.current.status.own.http.map {
                "\(certificate == nil ? "http" : "https")://\($0)/"
            }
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
            gossip: gossip, subscription: gossip.chronicle.subscribe(), id: id,
            timing: settings.profile.timing, couriers: couriers,
            loop: loops.http.next(), alarmsPath: directory.path + "/" + OpenAlarms.fileName, disk: loops.disk,
            log: log)
    }
}
