/// Everything that is wrong with the body of a beat, at least one thing.
package struct BeatProblems: Error, Hashable, Sendable {
    package var all: [BeatProblem]

    init(_ all: [BeatProblem]) { self.all = all }
}
