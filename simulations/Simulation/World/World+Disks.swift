import GossipCore
import Membership

extension World {
    mutating func persist(_ request: PersistRequest, on index: Int) {
        if case .incarnation(let incarnation) = request.change {
            claim(incarnation, by: index)
        }
        if !options.keepsDisks, request.token == nil { return }
        hosts[index].disk.enqueue(request)
        if hosts[index].disk.isResting { beginCommit(index) }
    }

    mutating func endCommit(_ index: Int, boot: Int32) {
        guard hosts[index].isUp, hosts[index].boots == boot else { return }
        if hosts[index].disk.isFailing != hosts[index].disk.isFull {
            hosts[index].disk.isFailing.toggle()
            input(.diskError(hosts[index].disk.isFull ? "database or disk is full" : nil), to: index)
        }
        guard !hosts[index].disk.isFull else {
            // As `StoreWriter` does, it tries again after a second.
            return queue.schedule(.commit(host: Int32(index), boot: boot), at: time + 1_000_000_000)
        }
        let tokens = hosts[index].disk.endCommit()
        trace.record(.committed, at: time, host: index, number: UInt64(tokens.count))
        if hosts[index].disk.hasWaiting { beginCommit(index) }
        // A paused process hears of its commits at once, unlike a real one.
        for token in tokens { input(.gossip(.persisted(token)), to: index) }
    }

    private mutating func beginCommit(_ index: Int) {
        hosts[index].disk.beginCommit()
        let range = hosts[index].commitMilliseconds ?? options.commitMilliseconds
        let (least, most) = (range.lowerBound, range.upperBound)
        let span = least * 1_000_000 + random.below((most - least) * 1_000_000 + 1)
        queue.schedule(
            .commit(host: Int32(index), boot: hosts[index].boots), at: time + UInt64(span))
    }
}
