import GossipCore
import Membership

/// Sends and delivers datagrams over the virtual network.
extension World {
    mutating func send(_ bytes: ArraySlice<UInt8>, from index: Int, to address: Address) {
        facts.sent += 1
        facts.sentBytes += UInt64(bytes.count) + 28
        for _ in 0..<(options.mutant == .countsHundredfold ? 100 : 1) {
            checkers.sent(index, bytes: tamperedSize(bytes.count), at: time)
        }
        let target = host(at: address) ?? -1
        trace.record(.sent, at: time, host: index, other: target, number: Trace.digest(of: bytes))
        guard target >= 0 else { return drop(index, target, counting: \.unheard) }
        if network.isBlocked(from: hosts[index].side, to: hosts[target].side) {
            return drop(index, target, counting: \.blocked)
        }
        if bytes.count > hosts[target].datagramBytesMax, hosts[index].side != hosts[target].side {
            return drop(index, target, counting: \.lost)
        }
        let isLost =
            network.happens(network.thresholds.loss) || network.happens(hosts[index].lossOut)
            || network.happens(hosts[target].lossIn)
        if isLost { return drop(index, target, counting: \.lost) }
        let from = hosts[index].address
        let distance = hosts[index].distances[hosts[target].region] ?? 0
        transmit(bytes, from: from, to: target, port: address.port, .none, distance: distance)
        if network.happens(network.thresholds.duplication) {
            facts.duplicated += 1
            transmit(bytes, from: from, to: target, port: address.port, .duplicated)
        }
        if network.happens(network.thresholds.replay), let old = network.recording() {
            facts.replayed += 1
            let slot = transmit(
                old.bytes[...], from: old.from, to: Int(old.to), port: hosts[Int(old.to)].address.port,
                .replayed)
            pool[slot].heardBy = old.boot
        }
    }

    @discardableResult
    mutating func transmit(
        _ bytes: ArraySlice<UInt8>, from: Address, to target: Int, port: UInt16,
        _ tampering: DatagramPool.Tampering, distance: UInt64 = 0
    ) -> Int32 {
        let slot = pool.add(bytes, from: from, to: Int32(target), port: port)
        pool[slot].tampering = tampering
        if network.happens(network.thresholds.corruption) {
            facts.corrupted += 1
            let position = network.below(bytes.count)
            pool[slot].bytes[position] ^= UInt8(1 << network.below(8))
            pool[slot].tampering = .corrupted
        } else if network.happens(network.thresholds.truncation) {
            facts.truncated += 1
            pool[slot].bytes.removeLast(1 + network.below(bytes.count))
            pool[slot].tampering = .truncated
        }
        queue.schedule(.delivery(slot: slot), at: time + network.delay() + distance + hosts[target].slowness)
        return slot
    }

    mutating func deliver(_ slot: Int32) {
        let target = Int(pool[slot].to)
        guard hosts[target].isUp, hosts[target].address.port == pool[slot].port else {
            pool.release(slot)
            return drop(-1, target, counting: \.unheard)
        }
        if hosts[target].isPaused {
            guard hosts[target].backlog.count < Host.backlogMax else {
                pool.release(slot)
                return drop(-1, target, counting: \.overflowed)
            }
            hosts[target].backlog.append(slot)
            return
        }
        facts.delivered += 1
        trace.record(.delivered, at: time, host: target, number: UInt64(pool[slot].bytes.count))
        checkers.received(target)
        if pool[slot].tampering == .none {
            let boot = hosts[target].boots
            network.record(pool[slot].bytes[...], from: pool[slot].from, to: Int32(target), boot: boot)
        }
        open(slot, at: target)
        pool.release(slot)
    }

    /// Passes a datagram to its receiver. If the datagram must not change anything, checks that it does not.
    private mutating func open(_ slot: Int32, at target: Int) {
        var tampering = pool[slot].tampering
        if options.mutant == .freshIsReplay, tampering == .none {
            (tampering, pool[slot].heardBy) = (.replayed, hosts[target].boots)
        }
        let isCheckable = tampering != .replayed || pool[slot].heardBy == hosts[target].boots
        let isChecked = isCheckable && checkers.wantsState(of: tampering)
        // Time alone may change the state. An empty datagram first lets the node catch up with the time.
        var nothing: [UInt8] = []
        if isChecked { pass(to: target, &nothing, from: pool[slot].from) }
        let before = isChecked ? StateDigest(of: hosts[target]) : nil
        // The node opens the datagram in place, so the bytes leave the slot meanwhile.
        var bytes: [UInt8] = []
        swap(&bytes, &pool[slot].bytes)
        pass(to: target, &bytes, from: pool[slot].from)
        swap(&bytes, &pool[slot].bytes)
        guard isChecked else { return }
        let after = StateDigest(of: hosts[target])
        checkers.injected(tampering, into: target, before: before, after: after, at: time)
    }

    private mutating func pass(to target: Int, _ bytes: inout [UInt8], from: Address) {
        bytes.withUnsafeMutableBytes { input(.gossip(.datagram($0, from: from)), to: target) }
    }

    private mutating func drop(_ from: Int, _ to: Int, counting count: WritableKeyPath<Facts, UInt64>) {
        facts[keyPath: count] += 1
        trace.record(.dropped, at: time, host: to, other: from)
    }
}
