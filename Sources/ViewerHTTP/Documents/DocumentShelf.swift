import Membership
import NIOCore
import Operations
import Synchronization

/// Caches a document, and renders it again when a reader asks and the picture has changed.
///
/// All waiting readers share one rendering. It does not run on the event loops: with 5,000 clusters it takes milliseconds,
/// and heartbeats must not wait for it. A document that took long to render is used for ten times as long, so that
/// constant changes cost at most a tenth of a core. One that took less than `alwaysFresh` is never older than the picture.
final class DocumentShelf: Sendable {
    /// Nanoseconds.
    private static let alwaysFresh: UInt64 = 2_000_000
    private static let ageMax: UInt64 = 1_000_000_000

    private struct State {
        var document: Document?
        /// Until when the document is used even if the picture has changed.
        var servesUntil: UInt64 = 0
        /// The version that is being rendered, if any.
        var rendering: UInt64?
        var waiting: [EventLoopPromise<Document>] = []
        /// Readers that need a newer picture than the one that is being rendered.
        var waitingForNext: [EventLoopPromise<Document>] = []
    }

    private let kind: DocumentKind
    private let coding: ContentCoding
    private let service: any NodeService
    private let chronicle: Chronicle
    /// Part of the entity tags. It differs for each document, encoding and run of the node, because versions start again.
    private let run = UInt64.random(in: 0 ... .max)
    private let state = Mutex(State())

    init(_ kind: DocumentKind, _ coding: ContentCoding, service: any NodeService, chronicle: Chronicle) {
        self.kind = kind
        self.coding = coding
        self.service = service
        self.chronicle = chronicle
    }

    enum Fetched {
        case ready(Document)
        case coming(EventLoopFuture<Document>)
    }

    func current(on loop: any EventLoop) -> Fetched {
        let assessment = service.assessment
        let picture = assessment.picture
        let (fetched, mustRender) = state.withLock { state -> (Fetched, Bool) in
            if let document = state.document,
                document.version == picture.version || Clocks.nanoseconds() < state.servesUntil
            {
                return (.ready(document), false)
            }
            let promise = loop.makePromise(of: Document.self)
            guard let rendering = state.rendering else {
                state.rendering = picture.version
                state.waiting = [promise]
                return (.coming(promise.futureResult), true)
            }
            if rendering < picture.version {
                state.waitingForNext.append(promise)
            } else {
                state.waiting.append(promise)
            }
            return (.coming(promise.futureResult), false)
        }
        if mustRender { Task { self.render(assessment) } }
        return fetched
    }

    private func render(_ first: Assessment) {
        var assessment = first
        while true {
            let start = Clocks.nanoseconds()
            let document = document(of: assessment)
            let end = Clocks.nanoseconds()
            let cost = end - start
            assessment = service.assessment
            let (served, isDone) = state.withLock { state in
                state.document = document
                state.servesUntil = cost < Self.alwaysFresh ? 0 : end + min(cost * 10, Self.ageMax)
                let served = state.waiting
                state.waiting = state.waitingForNext
                state.waitingForNext = []
                state.rendering = state.waiting.isEmpty ? nil : assessment.picture.version
                return (served, state.waiting.isEmpty)
            }
            for promise in served { promise.succeed(document) }
            if isDone { return }
        }
    }

    private func document(of assessment: Assessment) -> Document {
        let picture = assessment.picture
        let plain = kind.render(assessment, chronicle).bytes
        // `run` differs between the plain and the compressed document, which must not share a tag.
        let etag = "\"" + String(run, radix: 36) + "-" + String(picture.version, radix: 36) + "\""
        if coding == .gzip, let small = Gzip.compress(plain) {
            return Document(
                version: picture.version, body: ByteBuffer(bytes: small), coding: .gzip, etag: etag)
        }
        return Document(
            version: picture.version, body: ByteBuffer(bytes: plain), coding: .identity, etag: etag)
    }
}
