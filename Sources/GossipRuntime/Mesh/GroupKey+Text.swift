public import GossipCore

extension GroupKey {
    /// A new key from the system's random generator.
    public static func random() -> GroupKey {
        guard let key = GroupKey(bytes: SecureRandom.bytes(byteCount)) else {
            preconditionFailure("the size is right")
        }
        return key
    }

    /// Reads a key as `base64` or `member-agent keygen` writes it. Surrounding white space is ignored.
    /// - Returns: nil unless the text is 32 bytes in base64.
    public init?(base64 text: String) {
        guard let bytes = Base64.decode(text.utf8) else { return nil }
        self.init(bytes: bytes)
    }

    /// The key as text. It is the secret of the mesh.
    public var base64: String { String(decoding: Base64.encode(bytes), as: UTF8.self) }
}
