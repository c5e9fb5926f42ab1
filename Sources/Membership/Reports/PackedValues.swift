import GossipCore

// A row of numbers, of which many are zero and most are whole:
//
//   forms 3 | value ...
//   forms     two bits for each of up to eleven values, the first in the lowest: 0 zero, nothing follows;
//             1 a whole number, varint; 2 any other, 8 bytes IEEE 754; 3 refused. Then a flag of one bit. All
//             further bits are zero.
//
// Whole numbers from 0 to 2^53 - 1 go as varints: all counters and most gauges. Nothing is rounded.
extension PayloadWriter {
    mutating func packed(_ values: [Double], flag: Bool = false) {
        var forms: UInt32 = flag ? 1 << UInt32(2 * values.count) : 0
        var encoded = PayloadWriter()
        for (place, value) in values.enumerated() where value != 0 || value.sign == .minus {
            forms |= UInt32(value.form) << UInt32(2 * place)
            encoded.value(value)
        }
        for shift in [0, 8, 16] as [UInt32] { byte(UInt8(truncatingIfNeeded: forms >> shift)) }
        fixed(encoded.bytes)
    }

    mutating func value(_ value: Double) {
        if value.form == 1 { varint(UInt64(value)) } else { word64(value.bitPattern) }
    }
}

extension Double {
    /// How `PayloadWriter.value` writes it, 1 or 2.
    var form: UInt8 { sign == .plus && self < 0x1p53 && Double(UInt64(self)) == self ? 1 : 2 }
}

extension PayloadReader {
    /// Turns the nil of a read into its reason.
    mutating func require<Value>(_ read: (inout PayloadReader) -> Value?) throws(ReportPageError) -> Value {
        guard let value = read(&self) else { throw error == .truncated ? .truncated : .invalid }
        return value
    }

    /// - Parameter form: 1 a whole number under 2^53, 2 eight bytes of a finite double; others are refused.
    mutating func value(form: UInt8) throws(ReportPageError) -> Double {
        switch form {
        case 1: return Double(try require { $0.varint(max: 1 << 53 - 1) })
        case 2:
            let value = Double(bitPattern: try require { $0.word64() })
            guard value.isFinite else { throw .invalid }
            return value
        default:
            throw .invalid
        }
    }

    /// Reads values that `packed` wrote.
    mutating func values(_ count: Int) throws(ReportPageError) -> (values: [Double], flag: Bool) {
        var forms: UInt32 = 0
        for shift in [0, 8, 16] as [UInt32] { forms |= UInt32(try require { $0.byte() }) << shift }
        var values: [Double] = []
        values.reserveCapacity(count)
        for _ in 0..<count {
            let form = UInt8(forms & 3)
            forms >>= 2
            values.append(form == 0 ? 0 : try value(form: form))
        }
        guard forms <= 1 else { throw .invalid }
        return (values, forms == 1)
    }
}
