import GossipRuntime

/// A text that is never printed, so that no log or error can show it.
struct Secret: Hashable, Sendable, CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    let text: String

    init(_ text: String) { self.text = text }

    var base64: String { String(decoding: Base64.encode(Array(text.utf8)), as: UTF8.self) }

    var description: String { "(secret)" }
    var debugDescription: String { description }
    var customMirror: Mirror { Mirror(self, children: []) }
}
