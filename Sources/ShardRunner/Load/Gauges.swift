import GossipCore
import Sharding

/// Turns the measurements of one process into its `ClusterLoad`.
struct ClusterGauge: Sendable {
    typealias Stage = (hasLoggedIn: Bool, hasLoaded: Bool)

    private(set) var load = ClusterLoad()
    private(set) var delay = LastingLevel()
    /// Since the measurement before, in processors.
    private(set) var lastShare = 0.0
    private var hasLoggedIn = false
    private var processor = LastingLevel()
    private var counted: (events: UInt64?, at: Instant)?

    mutating func measure(bytes: Int, share: Double, _ stage: Stage, at now: Instant) {
        (load.memory, lastShare) = (max(bytes >> 20, 1), share)
        // Without an adapter, the first figure has to do.
        if exchange(&hasLoggedIn, with: stage.hasLoggedIn) != hasLoggedIn || load.bareMemory == 0 {
            load.bareMemory = load.memory
        }
        if stage.hasLoaded, load.freshMemory == 0 { load.freshMemory = load.memory }
        if load.freshMemory > 0 { processor.add(share, at: now) }
        (load.processor, load.isSettled) = (
            Int((processor.value ?? share) * 100), load.isSettled || processor.value != nil
        )
    }

    mutating func take(_ figures: ProgramFigures, at now: Instant) {
        load.seesNoSigns = figures.messageIntent == false && figures.interactions ?? 0 == 0
        // Figures also follow each change of state.
        if let counted, now - counted.at < .seconds(1) { return }
        if let (former, at) = exchange(&counted, with: (figures.events, now)), let former,
            let events = figures.events, events >= former
        {
            load.eventsPerMinute = Int(min(Double(events - former), 1e9) * 60 / (now - at).seconds)
        }
        load.delayMilliseconds = figures.loopDelay.map { Int($0 * 1_000) }
        if let seconds = figures.loopDelay, load.freshMemory > 0 { delay.add(min(seconds, 3_600), at: now) }
    }
}

/// The same for the host.
struct HostGauge: Sendable {
    /// nil where the kernel does not tell.
    private(set) var load: HostLoad?
    /// In processors.
    private var others = LastingLevel()
    private var idle: (seconds: Double, at: Instant)?

    mutating func take(
        _ reading: MachineReading, _ programs: [ClusterGauge], processesMax: Int, at now: Instant
    ) {
        if idle.map({ now - $0.at >= .seconds(1) }) ?? true, let seconds = reading.idleSeconds,
            let former = exchange(&idle, with: (seconds, now))
        {
            let left = programs.reduce(max(seconds - former.seconds, 0) / (now - former.at).seconds) {
                $0 + $1.lastShare
            }
            others.add(max(reading.processors - left, 0), at: now)
        }
        var new = HostLoad()
        (new.memory, new.freeMemory, new.processor) = (
            reading.memory >> 20, reading.freeMemory >> 20, Int(reading.processors * 100)
        )
        new.usableMemory = min(programs.reduce(new.freeMemory) { $0 + $1.load.memory }, new.memory)
        new.usableProcessor = max(new.processor - Int((others.value ?? 0) * 100), 0)
        new.processesMax = processesMax
        load = new
    }
}
