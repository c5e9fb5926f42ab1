/// Finds the name that a misspelled one stands for.
package enum Spelling {
    package static func nearest(to word: String, among names: [String]) -> String? {
        let length = word.count
        let nearest = names.filter { abs($0.count - length) <= 2 }.map {
            (name: $0, typos: typos(from: word, to: $0))
        }
        .min { $0.typos < $1.typos }
        // More than two, or every second letter, is another word.
        guard let nearest, nearest.typos <= 2, nearest.typos * 2 < length else { return nil }
        return nearest.name
    }

    /// The least number of letters to add, remove or replace (Levenshtein distance).
    private static func typos(from word: String, to other: String) -> Int {
        let other = Array(other)
        var row = Array(0...other.count)
        for (line, letter) in word.enumerated() {
            var diagonal = row[0]
            row[0] = line + 1
            for (column, candidate) in other.enumerated() {
                let replaced = diagonal + (letter == candidate ? 0 : 1)
                diagonal = row[column + 1]
                row[column + 1] = min(replaced, diagonal + 1, row[column] + 1)
            }
        }
        return row[other.count]
    }
}
