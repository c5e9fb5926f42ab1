/// Whether a rollout may go on to the next host (docs/operating/containers.md).
package enum HostReadiness: Sendable {
    /// No coordinator has answered yet, so none knows of the room here.
    case unheard
    /// The program has failed, and has never stayed connected here.
    case failing
    /// One of its clusters is down.
    case connecting
    /// It has no cluster, and its trial has not ended.
    case untried
    case ready
    case stopping
}
