import GossipCore
import Membership

/// Reads durations and times as people write them, in queries and flags.
package enum TypedTime {
    package static let durationExamples = "90s, 30m, 12h or 7d"

    private static let units: [Substring: Double] = [
        "s": 1, "sec": 1, "second": 1, "m": 60, "min": 60, "minute": 60, "h": 3_600, "hour": 3_600,
        "d": 86_400,
        "day": 86_400, "w": 604_800, "week": 604_800,
    ]

    /// The seconds of `12h`, `1h30m`, `1.5 d` or `2 days`.
    /// - Returns: nil without a unit, and beyond a century.
    package static func seconds(_ text: String) -> Double? {
        var rest = Substring(text.lowercased().filter { !$0.isWhitespace })
        var sum: Double? = rest == "0" ? 0 : nil
        while !rest.isEmpty, rest != "0" {
            let digits = rest.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
            let word = rest.dropFirst(digits.count).prefix(while: \.isLetter)
            let singular = word.count > 2 && word.last == "s" ? word.dropLast() : word
            guard let number = Double(digits), let unit = units[singular] else { return nil }
            sum = (sum ?? 0) + number * unit
            rest = rest.dropFirst(digits.count + word.count)
        }
        return sum.flatMap { $0 < 3e9 ? $0 : nil }
    }

    /// A duration before `now`, or a time of RFC 3339. Its end may be left out; without a zone it is UTC.
    static func time(_ text: String, now: WallTime) -> WallTime? {
        if let seconds = seconds(text) { return now.earlier(by: UInt64(seconds * 1_000)) }
        var clock = Substring(text.uppercased()).dropFirst(11)
        if clock.last == "Z" { clock.removeLast() }
        // An unencoded plus sign arrives as a space.
        let zone = clock.drop { !"+- ".contains($0) }
        let date = text.prefix(10).split(separator: "-").compactMap { Int($0) }
        guard text.count == 10 || "Tt ".contains(text.dropFirst(10).first ?? "?"), date.count == 3,
            (1970...9999).contains(date[0]), (1...12).contains(date[1]), (1...31).contains(date[2]),
            let ofDay = secondsOfDay(clock.dropLast(zone.count)), let offset = secondsOfDay(zone.dropFirst())
        else { return nil }
        // Hinnant, "chrono-compatible low-level date algorithms": years start on 1 March.
        let year = date[0] - (date[1] <= 2 ? 1 : 0)
        let dayOfYear = (153 * ((date[1] + 9) % 12) + 2) / 5 + date[2] - 1
        let days = year * 365 + year / 4 - year / 100 + year / 400 + dayOfYear - 719_468
        guard Timestamp(WallTime(milliseconds: UInt64(days) * 86_400_000)).day == date[2] else { return nil }
        let seconds = Double(days) * 86_400 + ofDay + (zone.first == "-" ? offset : -offset)
        return WallTime(milliseconds: UInt64(max(0, seconds * 1_000).rounded()))
    }

    /// `22:30` or `22:30:15.5`; zero if empty.
    private static func secondsOfDay(_ text: Substring) -> Double? {
        guard !text.isEmpty else { return 0 }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map { Double($0) ?? -1 }
        guard (2...3).contains(parts.count), parts[0] < 24, parts.allSatisfy({ (0..<61).contains($0) }) else {
            return nil
        }
        return zip(parts, [3_600.0, 60, 1]).reduce(0) { $0 + $1.0 * $1.1 }
    }
}
