package import GossipCore

// Memory is in MiB, and processor time in percent of one processor (docs/operating/load.md).

/// What `exec` measures of one process.
package struct ClusterLoad: Hashable, Sendable {
    package var memory = 0
    /// Its memory at its login, and when it had loaded its guilds. The latter is zero until then.
    package var bareMemory = 0
    package var freshMemory = 0
    /// `--max-memory`; zero without one.
    package var memoryLimit = 0
    package var processor = 0
    /// Whether its start is so long ago that these figures say what it needs.
    package var isSettled = false
    /// From its last figures; nil unless its adapter measures them.
    package var delayMilliseconds: Int?
    package var eventsPerMinute: Int?
    /// Whether it is known to get no sign of a successor: it lacks the message intent, and has had no interaction.
    package var seesNoSigns = false

    package init() {}

    package var isOverLimit: Bool { memoryLimit > 0 && freshMemory > 0 && memory > memoryLimit }
    /// Whether a new process would be below the limit that this one is over.
    package var hasOutgrownLimit: Bool { isOverLimit && freshMemory <= memoryLimit }
}

/// What `exec` measures of its host, within the limits of its cgroup.
package struct HostLoad: Hashable, Sendable {
    package var memory = 0
    package var freeMemory = 0
    /// What would be free without the bot.
    package var usableMemory = 0
    package var processor = 0
    /// What other programs leave.
    package var usableProcessor = 0
    /// By its flags and its limit of open files.
    package var processesMax = 0
    /// 1 if the program has only ever failed there. A node has the sum of its hosts.
    package var failingHosts = 0
    /// Likewise if it runs no cluster, and has `ClusterClaim.otherVersion`. The coordinator sets this.
    package var outdatedHosts = 0

    package init() {}

    /// Placement leaves this to the clusters that run.
    package var reserve: Int { min(memory / 10, 1_024) }
}

/// What the next process of a cluster is expected to take.
package struct ClusterNeed: Hashable, Sendable {
    package var memory = 0
    /// The part of it that does not depend on the guilds.
    var bareMemory = 0
    package var processor = 0

    /// With this many times the guilds.
    func scaled(by factor: Double) -> ClusterNeed {
        let bare = min(bareMemory, memory)
        func scale(_ number: Int) -> Int { Int(min(Double(number) * factor, Double(Self.figureMax))) }
        return ClusterNeed(memory: bare + scale(memory - bare), bareMemory: bare, processor: scale(processor))
    }
}

/// The hosts that use one node, usually one, as the coordinator tells other nodes.
package struct NodeLoad: Hashable, Sendable {
    package var node: NodeID
    package var hosts = 0
    package var load = HostLoad()
    /// What a further process may take at the best of them: the free memory, without the reserve and what starting processes have yet to take.
    package var headroom = 0

    static let pageSize = 12
}

/// Numbers that travel as varints. Their bound keeps sums and products from overflowing.
protocol LoadFigures {
    static var fields: [WritableKeyPath<Self, Int>] { get }
    init()
}

extension LoadFigures {
    static var figureMax: Int { 1 << 28 - 1 }

    /// `count varint | numbers`, so that a later release can add some. A count of zero is nil.
    static func write(_ figures: Self?, to writer: inout PayloadWriter) {
        writer.list(figures.map { figures in fields.map { figures[keyPath: $0] } } ?? []) {
            $0.varint(UInt64(min(max($1, 0), figureMax)))
        }
    }

    init?(from reader: inout PayloadReader) {
        guard let numbers = reader.list(max: 32, { $0.varint(max: UInt64(Self.figureMax)) }), !numbers.isEmpty
        else { return nil }
        self.init()
        for (field, number) in zip(Self.fields, numbers) { self[keyPath: field] = Int(number) }
    }

    static func + (one: Self, other: Self) -> Self {
        fields.reduce(into: one) { $0[keyPath: $1] += other[keyPath: $1] }
    }
}

extension ClusterLoad: LoadFigures {
    static var fields: [WritableKeyPath<Self, Int>] {
        [
            \.memory, \.bareMemory, \.freshMemory, \.memoryLimit, \.processor, \.isSettled.figure,
            \.delayMilliseconds.figure, \.eventsPerMinute.figure, \.seesNoSigns.figure,
        ]
    }
}

extension HostLoad: LoadFigures {
    static var fields: [WritableKeyPath<Self, Int>] {
        [
            \.memory, \.freeMemory, \.usableMemory, \.processor, \.usableProcessor, \.processesMax,
            \.failingHosts, \.outdatedHosts,
        ]
    }
}

extension ClusterNeed: LoadFigures {
    static var fields: [WritableKeyPath<Self, Int>] { [\.memory, \.bareMemory, \.processor] }
}

/// `node 16 | load | hosts, free memory minus headroom: varint`
extension NodeLoad {
    func write(to writer: inout PayloadWriter) {
        writer.node(node)
        HostLoad.write(load, to: &writer)
        for number in [hosts, load.freeMemory - headroom] {
            writer.varint(UInt64(min(number, HostLoad.figureMax)))
        }
    }

    init?(from reader: inout PayloadReader) {
        guard let node = reader.node(), let load = HostLoad(from: &reader) else { return nil }
        let numbers = (0..<2).compactMap { _ in reader.varint(max: UInt64(HostLoad.figureMax)).map { Int($0) }
        }
        guard numbers.count == 2 else { return nil }
        self.init(
            node: node, hosts: numbers[0], load: load, headroom: load.freeMemory - numbers[1])
    }
}

extension Bool {
    var figure: Int {
        get { self ? 1 : 0 }
        set { self = newValue != 0 }
    }
}

extension Int? {
    var figure: Int {
        get { map { $0 + 1 } ?? 0 }
        set { self = newValue > 0 ? newValue - 1 : nil }
    }
}
