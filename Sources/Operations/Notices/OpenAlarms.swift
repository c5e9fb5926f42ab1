/// The alarms that this node has sent, until their all-clear is delivered.
///
/// The node owes that all-clear even if it is no longer the notifier: after a partition or a restart, the new notifier may
/// never have seen the problem.
package struct OpenAlarms: Equatable, Sendable {
    package struct Alarm: Equatable, Sendable {
        package var problem: Problem
        var isOver = false
        /// Whether the webhooks have accepted its latest notice.
        package var isDelivered = false

        package init(problem: Problem, isOver: Bool = false, isDelivered: Bool = false) {
            (self.problem, self.isOver, self.isDelivered) = (problem, isOver, isDelivered)
        }
    }

    package private(set) var alarms: [Problem.Key: Alarm] = [:]
    private var lastSent: Problem.Key?

    package init(_ alarms: [Problem.Key: Alarm] = [:]) { self.alarms = alarms }

    /// Whether this node sends the notice even if another node is the notifier.
    package func owes(_ notice: Notice) -> Bool {
        if notice.isRepeat { return notice.problem.key == lastSent }
        guard let alarm = alarms[notice.problem.key], !alarm.isOver else { return false }
        return notice.secondsLasted != nil || !alarm.isDelivered
    }

    package mutating func onQueued(_ notices: [Notice]) {
        for notice in notices {
            alarms[notice.problem.key] = Alarm(problem: notice.problem, isOver: notice.secondsLasted != nil)
            lastSent = notice.problem.key
        }
        // A webhook that stays down must not make this grow forever.
        if alarms.count > NoticeQueue.waitingMax { alarms = alarms.filter { !$0.value.isOver } }
    }

    package mutating func onQueuesDrained() {
        alarms = alarms.filter { !$0.value.isOver }.mapValues {
            Alarm(problem: $0.problem, isDelivered: true)
        }
    }
}
