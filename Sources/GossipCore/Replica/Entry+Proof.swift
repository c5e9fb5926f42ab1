/// The writer signs each entry of a signed space. So no other member can write in its name.
extension Entry {
    private static let label = Array("rollcall entry 1".utf8)

    package mutating func sign(by key: SigningKey) { proof = Proof.of(statement, by: key) }

    /// Whether the writer signed this entry. That takes 40 µs.
    var isSigned: Bool { Proof.isValid(proof, of: statement, by: stamp.writer) }

    private var statement: [UInt8] {
        var signed = self
        signed.proof = []
        return Self.label + signed.encoded()
    }
}
