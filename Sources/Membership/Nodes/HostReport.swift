package import GossipCore

/// What only a node itself can know about its host. It is part of the node's notice, so every node can judge it. The texts
/// contain no secret.
package struct HostReport: Hashable, Sendable {
    /// A webhook that does not accept the node's messages.
    package struct WebhookFailure: Hashable, Sendable {
        /// The flag or variable that sets the webhook.
        package var setting: String
        package var reason: String

        package init(setting: String, reason: String) { (self.setting, self.reason) = (setting, reason) }
    }

    /// Why the disk takes no writes; nil while it does.
    package var diskError: String?
    package private(set) var diskDelay: DiskDelay?
    /// Whether the probes of others do not arrive at its address.
    package var isUnreachable = false
    /// `NetworkFaults.cutRegion`.
    package var cutRegion: String?
    /// `VotingStatus.isResigned`.
    package var isResigned = false
    /// When clients accept its certificate for HTTPS.
    package var certificate: Range<WallTime>?
    package var webhookFailures: [WebhookFailure] = []
    /// Whether one webhook works while another fails.
    package var hasOtherWebhook = false
    /// Nodes to which it cannot pass the calls of its bots.
    package var uncalled: [NodeID] = []

    package var hasFailedDisk: Bool { diskError != nil || diskDelay == .hung }

    /// Ignores small changes of a slow disk, because each change is gossiped.
    mutating func note(_ delay: DiskDelay?) {
        if case .slow(let former) = diskDelay, case .slow(let new) = delay, new < 2 * former, former < 2 * new
        {
            return
        }
        diskDelay = delay
    }
}

/// ```
/// flags 1       1 disk error, 2 hung disk, 4 unreachable, 8 resigned, 16 another webhook works, 32 a region is cut,
///               64 calls fail
/// disk          error: varint length, UTF-8 | slow: varint ms, 0 if it is not
/// certificate   start, end: varint ms, 0 without one
/// webhooks      count 1, each: setting, reason: varint length, UTF-8
/// cut region    with flag 32: varint length, UTF-8
/// uncalled      with flag 64: count 1, each: node 16
/// ```
extension HostReport {
    static let textBytesMax = 100
    private static let webhooksMax = 2
    private static let uncalledMax = 4

    /// - Parameter textBytes: to which the texts are cut.
    func write(to writer: inout PayloadWriter, textBytes: Int) {
        let uncalledFlag: UInt8 = uncalled.isEmpty ? 0 : 64
        writer.byte(
            (diskError == nil ? 0 : 1) | (diskDelay == .hung ? 2 : 0) | (isUnreachable ? 4 : 0)
                | (isResigned ? 8 : 0) | (hasOtherWebhook ? 16 : 0) | (cutRegion == nil ? 0 : 32)
                | uncalledFlag)
        writer.text(diskError ?? "", max: textBytes)
        if case .slow(let milliseconds) = diskDelay {
            writer.varint(UInt64(milliseconds))
        } else {
            writer.varint(0)
        }
        for time in [certificate?.lowerBound, certificate?.upperBound] {
            writer.varint(time?.milliseconds ?? 0)
        }
        writer.byte(UInt8(min(webhookFailures.count, Self.webhooksMax)))
        for failure in webhookFailures.prefix(Self.webhooksMax) {
            for text in [failure.setting, failure.reason] { writer.text(text, max: textBytes) }
        }
        if let cutRegion { writer.text(cutRegion, max: Limits.nameBytesMax) }
        guard !uncalled.isEmpty else { return }
        let nodes = uncalled.prefix(textBytes == 0 ? 1 : Self.uncalledMax)
        writer.byte(UInt8(nodes.count))
        for node in nodes { writer.node(node) }
    }

    init?(from reader: inout PayloadReader) {
        guard let flags = reader.byte(), let error = reader.text(max: Self.textBytesMax),
            let slow = reader.varint(),
            let start = reader.varint(), let end = reader.varint(), start <= end, let count = reader.byte()
        else { return nil }
        diskError = flags & 1 == 0 ? nil : error
        diskDelay = flags & 2 != 0 ? .hung : slow > 0 ? .slow(milliseconds: Int(slow)) : nil
        (isUnreachable, isResigned, hasOtherWebhook) = (flags & 4 != 0, flags & 8 != 0, flags & 16 != 0)
        if end > 0 { certificate = WallTime(milliseconds: start)..<WallTime(milliseconds: end) }
        for _ in 0..<count {
            guard let setting = reader.text(max: Self.textBytesMax),
                let reason = reader.text(max: Self.textBytesMax)
            else { return nil }
            webhookFailures.append(WebhookFailure(setting: setting, reason: reason))
        }
        if flags & 32 != 0 { cutRegion = reader.text(max: Limits.nameBytesMax) }
        if flags & 64 != 0 { uncalled = (0..<(reader.byte() ?? 0)).compactMap { _ in reader.node() } }
    }
}
