/// How this node corrects what others hold of it (SWIM 4.2).
extension Node {
    /// Refutes a peer that holds the present incarnation of this node suspect or dead. A higher one is of another run.
    /// `checkOwnRecord` refutes that when its record arrives.
    mutating func refuteAccusation(at incarnation: Incarnation, into outbox: inout Outbox) {
        guard own.state == .alive, incarnation == own.incarnation else { return }
        prober.wasSuspected()
        refute(incarnation, into: &outbox)
    }

    /// Checks a record of this node that a peer sent, and refutes a wrong one.
    mutating func checkOwnRecord(_ offered: MemberRecord, into outbox: inout Outbox) {
        guard own.state == .alive, offered.incarnation >= own.incarnation else { return }
        let isOwn = offered.incarnation == own.incarnation && offered.hasContents(of: own)
        // Others may call this node dead. All else only this node can have signed, in another run or as a copy.
        guard isOwn && offered.state != .left || isCredible(offered) else { return }
        if offered.bootTag != own.bootTag {
            let isAhead = offered.incarnation > own.incarnation
            if clones.noteOtherBoot(isAhead: isAhead, at: now) {
                outbox.events.append(.cloned(at: offered.gossip, isLater: false))
            }
        }
        if isOwn, offered.state == .alive { return }
        if isOwn, offered.state <= .dead { prober.wasSuspected() }
        guard refute(offered.incarnation, into: &outbox) else { return }
        // Also to this node's own address: a clone with a copied `--advertise` reaches the original there.
        if offered.bootTag != own.bootTag {
            send(.call(bootQuestion), to: offered.gossip, into: &outbox)
        }
    }

    /// Raises this node's incarnation above the one that was heard, and spreads it before all other news.
    /// - Returns: false if it may not do so now.
    @discardableResult
    private mutating func refute(_ incarnation: Incarnation, into outbox: inout Outbox) -> Bool {
        guard clones.mayRefute(at: now) else { return false }
        own.incarnation = incarnation.next
        signOwn()
        replica.include(own)
        outbox.persist.append(PersistRequest(change: .incarnation(own.incarnation), token: nil))
        if let key = configuration.voting?.key { link.renewBoot(by: key) }
        enqueue(.member(own.id), .urgent)
        return true
    }

    /// In clear in each datagram of this node. The simulator's hostile member uses it.
    package var boot: BootID { link.boot }

    mutating func signOwn() { if let key = configuration.voting?.key { own.sign(by: key) } }

    /// Whether the member itself signed what a record says of it.
    mutating func isCredible(_ record: MemberRecord) -> Bool {
        configuration.voting == nil || record.isSigned
    }
}
