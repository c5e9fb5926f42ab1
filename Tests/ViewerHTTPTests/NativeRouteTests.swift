import GossipCore
import Membership
import Operations
import Synchronization
import TestTraits
import Testing

@testable import ViewerHTTP

@Suite("The native routes", .realTime)
struct NativeRouteTests {
    @Test("The status has this node, its members and its traffic")
    func status() async throws {
        try await TestServer.run { server in
            let answer = try await server.get("/v1/status")
            #expect(answer.status == 200)
            #expect(
                answer.text.hasPrefix(
                    #"{"name":"node-a","node_id":"0123456789abcdeffedcba9876543210","version":"1.2.3","#
                        + #""commit":null,"feature_level":6,"mesh_level":6,"upgrade":{"mesh_level":6,"waiting":[]},"#
                        + #""region":"asia","started_at":"2026-11-21T08:58:12.238Z","#
                        + #""members":{"alive":1,"suspect":1,"dead":1,"left":1},"#
                        + #""epoch":null,"voters":[],"has_majority":true,"without_majority":"stop","lineage":null,"#
                ))
            #expect(answer.text.contains(#""map":{"entries":12,"fingerprint":"feed000000000001"}"#))
            #expect(answer.text.contains(#""sent_bytes":1000,"received_bytes":2000,"#))
            #expect(answer.text.contains(#""forged":5,"#))
        }
    }

    @Test("Members are listed with state and address, forgotten ones are not")
    func members() async throws {
        try await TestServer.run { server in
            let answer = try await server.get("/v1/members")
            #expect(
                answer.text.hasPrefix(
                    #"[{"name":"node-a","node_id":"0123456789abcdeffedcba9876543210","#
                        + #""address":"10.0.0.1:9189","http":"10.0.0.1:9190","region":"asia","version":"0.2.0","#
                        + #""commit":null,"feature_level":1,"#
                        + #""state":"alive","incarnation":3,"voter":false,"admitted":true,"drained":false,"#
                        + #""clusters":3,"since":"2026-11-21T08:58:12.238Z","#
                        + #""rtt_seconds":null,"max_seconds":60.0,"lease_grace":10.0,"group_keys":["0a0b0c0d"]},"#
                ))
            #expect(answer.text.contains(#""state":"left","#))
            #expect(answer.text.contains(#""rtt_seconds":0.002,"max_seconds":null,"lease_grace":null,"#))
            #expect(!answer.text.contains("node-e"))
        }
    }

    @Test("The fleets include pending clusters, and why a cluster is down")
    func fleets() async throws {
        try await TestServer.run { server in
            let answer = try await server.get("/v1/fleets")
            #expect(
                answer.text.hasPrefix(
                    #"{"generated_at":"2026-11-21T08:58:12.238Z","node":"node-a","metrics_live":true,"#
                        + #""metrics_as_of":null,"global":{"clusters_up":3,"#
                        + #""clusters_down":0,"clusters_retired":0,"clusters_unknown":1,"clusters_pending":1,"clusters_total":4,"rollup":{"#
                ))
            #expect(
                answer.text.contains(
                    #"{"number":null,"pending":true,"pending_reason":"deciding","identity":"asia-new","#
                        + #""fleet":"asia","status":"up","down_reason":null,"retired":false,"since":"2026-11-21T08:58:12.238Z","#
                        + #""last_seen":"2026-11-21T08:58:12.238Z","home":"node-a","#
                        + #""home_id":"0123456789abcdeffedcba9876543210","version":"0.4.2","#
                        + #""scrape_target":"10.0.0.1:9191","#))
            #expect(answer.text.contains(#""status":"unknown","down_reason":"node dead","#))
            #expect(answer.text.contains(#"{"shard_id":"1","status":"down","latency_seconds":null}"#))
        }
    }

    @Test("Metrics are Prometheus text, and count the requests before them")
    func metrics() async throws {
        try await TestServer.run { server in
            _ = try await server.post("/fleet/heartbeat", #"{"identity": "a"}"#)
            _ = try await server.get("/nope")
            let answer = try await server.get("/metrics")
            #expect(answer["content-type"] == "text/plain; version=0.0.4; charset=utf-8")
            let lines = Set(answer.text.split(separator: "\n").map { String($0) })
            for line in [
                #"rollcall_members{state="dead",scope="mesh"} 1"#,
                #"rollcall_clusters{fleet="asia",state="up",scope="mesh"} 1"#,
                #"rollcall_clusters{fleet="asia",state="unknown",scope="mesh"} 1"#,
                #"rollcall_clusters{fleet="asia",state="pending",scope="mesh"} 1"#,
                #"rollcall_map_entries{scope="mesh"} 12"#,
                #"rollcall_gossip_bytes_total{direction="received"} 2000"#,
                #"rollcall_gossip_dropped_total{reason="forged"} 5"#, "# TYPE rollcall_members gauge",
                #"rollcall_http_requests_total{route="/fleet/heartbeat",status="204"} 1"#,
                #"rollcall_http_requests_total{route="refused",status="404"} 1"#,
            ] {
                #expect(lines.contains(line), "\(line)")
            }
        }
    }

    @Test("Each problem but a notice is a series, and one that all nodes see says so")
    func problems() async throws {
        let node = FakeNode()
        node.judgement.withLock { judgement in
            judgement.problems = [
                Problem(.nodeDead, "node-c", .down, "dead", why: "", remedy: ""),
                Problem(.nodeDead, "node-c", .warning, "another one of this name", why: "", remedy: ""),
                Problem(.disk, "node-a", .warning, "\(node: "node-a") is full", why: "", remedy: ""),
                Problem(.disk, "node-b", .warning, "\(node: "node-b") is full", why: "", remedy: ""),
                Problem(.drained, "node-a", .notice, "drained", why: "", remedy: ""),
            ]
        }
        try await TestServer.run(node) { server in
            let lines = try await server.get("/metrics").text.split(separator: "\n")
            #expect(
                lines.filter { $0.hasPrefix("rollcall_problem{") } == [
                    #"rollcall_problem{kind="node dead",subject="node-c",severity="down",scope="mesh"} 1"#,
                    #"rollcall_problem{kind="disk",subject="node-a",severity="warning"} 1"#,
                ])
            #expect(
                lines.filter { $0.hasPrefix("rollcall_peer_problem{") } == [
                    #"rollcall_peer_problem{kind="disk",subject="node-b",severity="warning"} 1"#
                ])
            #expect(
                lines.filter { $0.hasPrefix("rollcall_cluster_down{") } == [
                    #"rollcall_cluster_down{fleet="asia",cluster="asia-two",number="2",scope="mesh"} 1"#
                ])
        }
    }

    @Test("A fleet's name cannot break out of its label")
    func metricLabels() async throws {
        let node = FakeNode()
        node.show { $0.fleets[0].name = "a\"} 1\nb\\" }
        try await TestServer.run(node) { server in
            let answer = try await server.get("/metrics")
            #expect(
                answer.text.contains(#"rollcall_clusters{fleet="a\"} 1\nb\\",state="up",scope="mesh"} 1"#))
        }
    }

    @Test("A leave reaches the node")
    func leave() async throws {
        try await TestServer.run { server in
            let answer = try await server.post("/v1/leave")
            #expect(answer.status == 204)
            #expect(server.node.heard.leaves == 1)
        }
    }

    @Test("A drain reaches the node, by POST with a token")
    func drain() async throws {
        try await TestServer.run { server in
            let drained = try await server.post("/v1/drain")
            #expect(drained.status == 204)
            #expect(server.node.heard.drains == 1)
            let refused = [
                try await server.post("/v1/drain", token: nil), try await server.get("/v1/drain"),
            ]
            #expect(refused.map(\.status) == [401, 405])
            #expect(server.node.heard.drains == 1)
        }
    }

    @Test(
        "A forget reaches the node with the decoded name, and each result has its answer",
        arguments: [
            (Answer.Forget.forgotten, 204, ""), (.notFound, 404, #"{"detail":"no such member"}"#),
            (
                .stillAlive, 409,
                #"{"detail":"this node is alive: only a node that is dead or has left can be forgotten"}"#
            ),
        ])
    func forget(fate: Answer.Forget, status: Int, text: String) async throws {
        try await TestServer.run(FakeNode { $0.forget = fate }) { server in
            let answer = try await server.post("/v1/members/node%20%C3%BC/forget")
            #expect((answer.status, answer.text) == (status, text))
            #expect(server.node.heard.forgotten == ["node ü"])
        }
    }

    @Test(
        "A cluster is forgotten by its decoded identity, and each result has its answer",
        arguments: [
            (Answer.Forget.forgotten, 204, ""), (.notFound, 404, #"{"detail":"no such cluster"}"#),
            (.stillAlive, 409, #"{"detail":"only a cluster that is down can be forgotten"}"#),
        ])
    func forgetCluster(fate: Answer.Forget, status: Int, text: String) async throws {
        try await TestServer.run(FakeNode { $0.forget = fate }) { server in
            let answer = try await server.post("/v1/clusters/shop%2Fbot%201/forget")
            #expect((answer.status, answer.text) == (status, text))
            #expect(server.node.heard.forgotten == ["cluster shop/bot 1"])
        }
    }

    @Test(
        "A change of the group key reaches the node, and each result has its answer",
        arguments: [
            (Answer.Rotation.begun(KeyHint(rawValue: 7)), 200, #"{"group_key":"00000007"}"#),
            (.notFound, 404, #"{"detail":"no such member"}"#),
            (.isOwn, 409, #"{"detail":"a node cannot shut itself out: ask another voter"}"#),
            (.noDecision, 503, #"{"detail":"the voters did not decide in time: retry later"}"#),
        ])
    func rotateKey(result: Answer.Rotation, status: Int, text: String) async throws {
        try await TestServer.run(FakeNode { $0.rotation = result }) { server in
            let answer = try await server.post(
                "/v1/rotate-key?without=node%201&without=b", token: TestServer.hostToken)
            #expect((answer.status, answer.text) == (status, text))
            _ = try await server.post("/v1/rotate-key", token: TestServer.hostToken)
            #expect(server.node.heard.rotations == [["node 1", "b"], []])
        }
    }

    @Test("An operator can choose who may vote, and each result has its answer")
    func admit() async throws {
        for (result, status, text) in [
            (Answer.Admission.done, 204, ""),
            (.isNoVoter, 409, #"{"detail":"there are no voters yet"}"#),
            (.notFound("node 1"), 404, #"{"detail":"no member has the name node 1"}"#),
            (
                .ambiguous("node 1"), 409,
                #"{"detail":"several members have the name node 1: forget those that are gone, or use the node_id in `members --json`"}"#
            ),
        ] {
            try await TestServer.run(FakeNode { $0.admission = result }) { server in
                let answer = try await server.post(
                    "/v1/admit?name=node%201&name=b", token: TestServer.hostToken)
                #expect((answer.status, answer.text) == (status, text))
                #expect(server.node.heard.admitted == [["node 1", "b"]])
            }
        }
        try await TestServer.run(FakeNode { $0.admission = .notInvited }) { server in
            for (proof, bytes) in [("00fF", [0, 255]), ("0", []), ("0x", []), ("", [])] as [(String, [UInt8])]
            {
                let answer = try await server.post("/v1/admit?proof=\(proof)", token: TestServer.hostToken)
                #expect(answer.text == #"{"detail":"no voter of this mesh made this join code"}"#)
                #expect(server.node.heard.proofs.last == bytes)
            }
        }
    }

    @Test("The operator's token, which all hosts and bots have, does not decide who belongs to the mesh")
    func hostToken() async throws {
        try await TestServer.run { server in
            for path in ["/v1/rotate-key?without=b", "/v1/admit?name=b"] {
                let answer = try await server.post(path)
                #expect(answer.status == 403)
                #expect(answer.text.contains("only root on the host of this node"))
            }
            #expect(server.node.heard.rotations.isEmpty && server.node.heard.admitted.isEmpty)
        }
    }

    @Test("Errors under /v1 are JSON with a detail")
    func errors() async throws {
        try await TestServer.run { server in
            let missing = try await server.get("/v1/nope")
            #expect((missing.status, missing.text) == (404, #"{"detail":"not found"}"#))
            let method = try await server.post("/v1/status")
            #expect((method.status, method.text) == (405, #"{"detail":"method not allowed"}"#))
            let stranger = try await server.get("/v1/status", token: nil)
            #expect((stranger.status, stranger.text) == (401, #"{"detail":"unauthorized"}"#))
            #expect(stranger["content-type"] == "application/json; charset=utf-8")
        }
    }
}
