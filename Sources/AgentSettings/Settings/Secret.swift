import GossipRuntime

/// A text that is never printed, so that no log or error can show it.
package struct Secret: Hashable, Sendable, CustomStringConvertible, CustomDebugStringConvertible,
    CustomReflectable
{
    package let text: String

    package init(_ text: String) { self.text = text }

    package var base64: String { String(decoding: Base64.encode(Array(text.utf8)), as: UTF8.self) }

    package var description: String { "(secret)" }
    package var debugDescription: String { description }
    package var customMirror: Mirror { Mirror(self, children: []) }
}
