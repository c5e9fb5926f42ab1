import Synchronization

/// The queue of letters from other threads to the gossip loop. One wake-up handles all waiting letters, so a burst of
/// heartbeats costs one turn of the loop.
package final class Mailbox<Letter: Sendable>: Sendable {
    private struct State {
        var letters: [Letter] = []
        var isWoken = false
        var isClosed = false
        var wake: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())

    package init() {}

    /// Starts the delivery. Letters that were posted before are waiting.
    /// - Parameter wake: makes the loop call `take` soon.
    package func open(wake: @escaping @Sendable () -> Void) {
        let mustWake = state.withLock { state in
            state.wake = wake
            state.isWoken = !state.letters.isEmpty
            return state.isWoken
        }
        if mustWake { wake() }
    }

    /// Adds a letter, unless the mailbox is closed or too many are waiting.
    /// - Parameter limit: how many letters may be waiting.
    /// - Returns: whether the letter was added.
    @discardableResult
    package func post(_ letter: Letter, unlessMoreThan limit: Int = .max) -> Bool {
        let (isTaken, wake) = state.withLock { state -> (Bool, (@Sendable () -> Void)?) in
            guard !state.isClosed, state.letters.count <= limit else { return (false, nil) }
            state.letters.append(letter)
            guard !state.isWoken, let wake = state.wake else { return (true, nil) }
            state.isWoken = true
            return (true, wake)
        }
        wake?()
        return isTaken
    }

    /// Takes all waiting letters.
    /// - Parameter emptied: gets the letters. Its old storage is reused for the next ones.
    package func take(emptied: inout [Letter]) {
        emptied.removeAll(keepingCapacity: true)
        state.withLock { state in
            swap(&state.letters, &emptied)
            state.isWoken = false
        }
    }

    /// Refuses new letters. Waiting ones can still be taken.
    package func close() { state.withLock { $0.isClosed = true } }
}
