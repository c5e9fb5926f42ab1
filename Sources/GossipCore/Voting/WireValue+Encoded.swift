extension WireValue {
    /// The bytes of this value alone.
    func encoded() -> [UInt8] {
        var meter = WireMeter()
        write(to: &meter)
        let size = meter.count
        return [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            var writer = WireWriter(UnsafeMutableRawBufferPointer(buffer))
            write(to: &writer)
            count = writer.count
        }
    }

    /// - Parameter skipsTail: whether fields of a later release may follow the value.
    /// - Throws: if the bytes are not one value.
    init(decoding bytes: [UInt8], skipsTail: Bool = false) throws(WireError) {
        let result = bytes.withUnsafeBytes { bytes -> Result<Self, WireError> in
            var reader = WireReader(bytes)
            do throws(WireError) {
                let value = try Self(from: &reader)
                if !skipsTail { try reader.end() }
                return .success(value)
            } catch {
                return .failure(error)
            }
        }
        self = try result.get()
    }
}
