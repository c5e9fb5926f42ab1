"""`member-agent test-webhooks` sends a message through a running node, and its exit code says whether it arrived."""

import contextlib
import json

import pytest

import shards
from mesh import Mesh
from planes import free_port
from services import serving
from waiting import eventually


@pytest.fixture
def world(tmp_path):
    with contextlib.closing(Mesh(tmp_path / "mesh")) as mesh:
        yield mesh


def test_each_webhook_gets_one_message_and_its_answer_is_shown(world, tmp_path):
    bodies, statuses = [], {"/api/webhooks/1/hunter2?wait=true": 200, "/json": 200}

    def answer(request):
        bodies.append(json.loads(request.rfile.read(int(request.headers["Content-Length"]))))
        status = statuses[request.path]
        return status, b"{}" if status == 200 else b'{"message": "Unknown Webhook hunter2", "code": 10015}'

    with serving(answer) as port:
        (tmp_path / "url").write_text(f"http://127.0.0.1:{port}/api/webhooks/1/hunter2")
        node = world.add("tokyo", settings={"discord_webhook_url_file": tmp_path / "url", "webhook_content": "<@&42> {news}",
                                            "webhook_url": f"http://127.0.0.1:{port}/json"})
        done = shards.operate(node, "test-webhooks")
        assert (done.returncode, done.stdout.count(": delivered. The webhook answered with status 200.")) == (0, 2)
        discord, generic = bodies
        assert discord["content"] == "<@&42> **This is a test.** Node `tokyo` can send alarms here."
        assert discord["allowed_mentions"]["roles"] == ["42"]
        assert (generic["is_test"], generic["node"], generic["notices"]) == (True, "tokyo", [])

        statuses["/api/webhooks/1/hunter2?wait=true"] = 404
        done = shards.operate(node, "test-webhooks")
        refused, accepted = done.stdout.splitlines()
        assert done.returncode == 1 and ": delivered." in accepted
        assert refused.endswith(": not delivered. The webhook answered with status 404: Unknown Webhook (code 10015).")
        assert "hunter2" not in done.stdout + done.stderr + node.tail(1000)

        def kinds():
            return [problem["kind"] for problem in node.native("/v1/overview")["problems"]]
        eventually("the failed test is a problem", lambda: "webhook" in kinds())
        assert node.native("/v1/overview")["margin"]["alerting_nodes"] == ["tokyo"]
        statuses["/api/webhooks/1/hunter2?wait=true"] = 200
        assert shards.operate(node, "test-webhooks").returncode == 0
        eventually("a passed test ends it", lambda: "webhook" not in kinds())


@pytest.mark.parametrize("has_webhook, said", [(True, "does not answer"), (False, "has no webhook")])
def test_it_fails_if_no_message_arrives(world, has_webhook, said):
    node = world.add(settings={"webhook_url": f"http://127.0.0.1:{free_port()}/"} if has_webhook else {})
    done = shards.operate(node, "test-webhooks")
    assert done.returncode == 1 and said in done.stdout + done.stderr
