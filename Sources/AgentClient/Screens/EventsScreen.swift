package import Console

/// An event or an outage in `GET /v1/history`.
package struct EventAnswer: Codable, Hashable {
    package var id, kind, at, text: String
    package var end, state, cause, change, application, node, identity: String?
    package var seconds: Double?
    package var shardId: Int?
    package var story, toldBy: String?
}

/// The output of `events`. What happens to many shards together takes one line.
package enum EventsScreen {
    /// Fewer shards get a line each.
    private static let groupMin = 5
    private static let groupSeconds = 10.0

    package static func screen(_ events: [EventAnswer]) -> Screen {
        let events = events.filter { $0.toldBy == nil }.map { event in
            var event = event
            if let story = event.story { (event.text, event.shardId) = (story, nil) }
            return event
        }
        let rows = groups(of: events).flatMap { places -> [(place: Int, text: TerminalText)] in
            let group = places.map { events[$0] }
            let shards = Set(group.compactMap(\.shardId)).sorted()
            // The longest outage stands for the others.
            let shown = group.max { ($0.seconds ?? 0) < ($1.seconds ?? 0) }
            guard var shown, shards.count >= groupMin else { return places.map { ($0, row(events[$0])) } }
            let names = "Each of shards " + ShardsScreen.ranges(of: shards, shown: 8)
            shown.text.replace("Shard \(shown.shardId ?? 0)", with: names, maxReplacements: 1)
            return [(places[0], row(shown))]
        }
        return Screen(rows.sorted { $0.place < $1.place }.map(\.text))
    }

    /// The places of the events whose lines would differ only in the shard and the times.
    private static func groups(of events: [EventAnswer]) -> [[Int]] {
        var groups: [[Int]] = []
        var latest: [[String?]: Int] = [:]
        for (place, event) in events.enumerated() {
            let key = [
                event.state,
                event.shardId.map { event.text.replacing("\($0)", with: "", maxReplacements: 1) },
            ]
            if event.shardId != nil, let index = latest[key],
                let age = Moment(generatedAt: event.at).seconds(since: events[groups[index][0]].at),
                abs(age) <= groupSeconds
            {
                groups[index].append(place)
            } else {
                latest[key] = groups.count
                groups.append([place])
            }
        }
        return groups
    }

    private static func row(_ event: EventAnswer) -> TerminalText {
        let time = TerminalText("\(event.at.prefix(10)) \(event.at.dropFirst(11).prefix(8))Z  ", .faint)
        guard let seconds = event.seconds else { return time + TerminalText(event.text) }
        let length =
            seconds < 1
            ? "less than 1 s" : seconds < 600 ? "\(Int(seconds.rounded())) s" : Figures.age(seconds)
        let end = (event.end ?? "").dropFirst(11).prefix(8)
        let ending =
            switch event.state {
            case "ongoing": "Still offline after \(length)"
            case "over": "Over at \(end), after \(length)"
            default: "Not observed after \(end), when it had lasted \(length)"
            }
        return time + TerminalText("\(event.text). \(ending)", event.state == "ongoing" ? .bad : .warning)
    }
}
