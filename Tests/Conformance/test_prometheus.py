"""The files in `deploy/prometheus` work with Prometheus, and fit the metrics of a real node."""

from __future__ import annotations

import re
import shutil
import subprocess

import pytest
import requests
import yaml

import shards
from mesh import LONG_LIVED
from planes import ROOT, Node, agent_binary, free_port
from waiting import eventually

FILES = ROOT / "deploy" / "prometheus"


def promtool(*arguments: object, text: str | None = None) -> None:
    done = subprocess.run(["promtool", *map(str, arguments)], input=text, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """A node with a bot that runs a shard, and a client with a wrong token."""
    agent_binary()
    settings = LONG_LIVED | {"max_shards": 1, "shard_secret": shards.SECRET}
    node = Node("solo", tmp_path_factory.mktemp("solo"), settings)
    node.start()
    session = shards.take(node)["session_id"]
    assert shards.beat(node, session, guild_count=5, latency=0.1).status_code == 204
    assert node.register("shop-bot-1", "asia", scrape_target="127.0.0.1:1").status_code == 200
    for _ in range(6):
        assert node.get("/metrics", token="wrong").status_code == 401
    yield node
    node.close()


def test_the_alerts_pass_their_tests():
    promtool("check", "rules", FILES / "rollcall.rules.yml")
    promtool("test", "rules", FILES / "rollcall.rules.test.yml")


def test_the_metrics_of_a_node_are_well_formed(node):
    def complete() -> str:
        text = node.get("/metrics").text
        assert "\nrollcall_problem{" in text and "\nrollcall_largest_latency_seconds{" in text
        return text
    # The linter objects to the suffix of this one released name, which has to stay.
    text = eventually("a problem and a shard", complete).replace("rollcall_largest_guild_count", "rollcall_deprecated")
    promtool("check", "metrics", text=text)


@pytest.mark.parametrize("path", ["deploy/prometheus/rollcall.rules.yml", "deploy/prometheus/grafana.json",
                                  "deploy/prometheus/README.md", "docs/operating/monitoring.md"])
def test_a_node_has_all_metrics_that_are_named(node, path):
    metrics = set(re.findall(r"^# TYPE (\w+)", node.get("/metrics").text, re.MULTILINE))
    named = set(re.findall(r"\brollcall_[a-z]\w+", (ROOT / path).read_text()))
    assert named and named <= metrics


def test_each_problem_has_one_alert():
    document = yaml.safe_load((ROOT / "docs" / "openapi.yaml").read_text())
    kinds = document["components"]["schemas"]["Problems"]["items"]["properties"]["kind"]["enum"]
    [group] = yaml.safe_load((FILES / "rollcall.rules.yml").read_text())["groups"]
    alerts = [re.findall(r'(kind|severity)(=~|!~|!=|=)"(.*?)"', rule["expr"]) for rule in group["rules"]]

    def matches(matchers: list[tuple[str, str, str]], **labels: str) -> bool:
        return bool(matchers) and all(
            bool(re.fullmatch(pattern, labels[label])) != how.startswith("!") for label, how, pattern in matchers)
    problems = [{"kind": kind, "severity": severity} for kind in kinds for severity in ("down", "warning")]
    assert [it for it in problems if sum(matches(alert, **it) for alert in alerts) != 1] == []
    for pattern in [pattern for alert in alerts for label, _, pattern in alert if label == "kind"]:
        assert set(pattern.split("|")) <= set(kinds)


def test_prometheus_scrapes_the_nodes_and_finds_each_bot_once(node, tmp_path):
    """Two of the addresses are those of the node, as if two nodes knew the same bots."""
    shutil.copy(FILES / "rollcall.rules.yml", tmp_path)
    settings = (FILES / "prometheus.yml").read_text().replace("15s", "1s")
    for host, real in (("host-1", "127.0.0.1"), ("host-2", "localhost")):
        settings = settings.replace(f"{host}:9190", f"{real}:{node.port}")
    (tmp_path / "prometheus.yml").write_text(settings)
    (tmp_path / "token").write_text(f"{node.token}\n")
    promtool("check", "config", tmp_path / "prometheus.yml")

    address = f"127.0.0.1:{free_port()}"
    with (tmp_path / "log").open("w") as log:
        prometheus = subprocess.Popen(
            ["prometheus", f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data",
             f"--web.listen-address={address}"], stdout=log, stderr=log)

    def targets() -> list[dict]:
        return requests.get(f"http://{address}/api/v1/targets", timeout=5).json()["data"]["activeTargets"]

    def is_up() -> bool:
        return any(it["health"] == "up" for it in targets() if it["labels"]["job"] == "rollcall")

    def bots() -> list[dict]:
        return [it["labels"] for it in targets() if it["labels"]["job"] == "bots"]
    try:
        eventually("the node is scraped", is_up, within=30)
        assert eventually("the bot is found", bots, within=30) == [
            {"job": "bots", "instance": "127.0.0.1:1", "cluster": "shop-bot-1", "fleet": "asia"}]
    finally:
        prometheus.kill()
        prometheus.wait()
