import GossipCore
import Membership
import NIOCore

/// What a webhook answered to a test message. No field contains its URL, which is a secret.
package struct WebhookTest: Hashable, Sendable {
    /// The flag or variable that sets the webhook.
    package var setting: String
    package var isDelivered: Bool
    /// nil if no answer came.
    package var status: Int?
    package var detail: String

    package init(setting: String, isDelivered: Bool, status: Int?, detail: String) {
        self.setting = setting
        self.isDelivered = isDelivered
        self.status = status
        self.detail = detail
    }
}

extension Responder {
    func testWebhooks(_ loop: any EventLoop) -> Answering {
        later(loop) { [service] in
            let tests = await service.testWebhooks()
            var document = JSONWriter(capacity: 512)
            document.object { json in
                json.field("node", service.picture.status.own.name)
                json.key("webhooks")
                json.array { json in
                    for test in tests {
                        json.object { json in
                            json.field("setting", test.setting)
                            json.field("delivered", test.isDelivered)
                            json.key("status")
                            if let status = test.status { json.number(status) } else { json.null() }
                            json.field("detail", test.detail)
                        }
                    }
                }
            }
            return .json(document)
        }
    }
}
