"""The rates in the view are those that a real Prometheus computes from the same bots."""

from __future__ import annotations

import random
import subprocess
import time

import pytest
import requests
from argus.core.metrics import DURATION_BUCKETS
from argus_clients import ArgusClients
from bots import SampleBot
from planes import Node, free_port
from prometheus_client import start_http_server

WINDOW_SECONDS = 300
BEAT_SECONDS = 5.0
QUERIES = {
    "interactions_rate": "max by (cluster) (sum without (type, status) (rate(discord_interactions_total[5m])))",
    "ratelimits_rate": "max by (cluster) (rate(discord_ratelimits_total[5m]))",
    "duration_p95_seconds": "max by (cluster) (histogram_quantile(0.95, sum without (command) "
                            "(rate(discord_app_command_duration_seconds_bucket[5m]))))",
}

pytestmark = pytest.mark.long


@pytest.fixture
def stage(own):
    return own(ArgusClients())


@pytest.fixture
def node(tmp_path):
    node = Node("solo", tmp_path / "solo", {}).start()
    yield node
    node.close()


@pytest.fixture
def query(node, tmp_path):
    """Asks a Prometheus that finds the bots at the node: the value of each cluster."""
    address = f"127.0.0.1:{free_port()}"
    (tmp_path / "prometheus.yml").write_text(f"""
global: {{scrape_interval: 5s}}
scrape_configs:
  - job_name: bots
    http_sd_configs:
      - url: {node.url}/api/fleet/targets
        refresh_interval: 5s
        authorization: {{type: Bearer, credentials: {node.token}}}
""")
    with (tmp_path / "log").open("w") as log:
        prometheus = subprocess.Popen(
            ["prometheus", f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data",
             f"--web.listen-address={address}"], stdout=log, stderr=log)

    def ask(text: str) -> dict[str, float]:
        answer = requests.get(f"http://{address}/api/v1/query", params={"query": text}, timeout=5).json()
        return {row["metric"]["cluster"]: float(row["value"][1]) for row in answer["data"]["result"]}
    yield ask
    prometheus.kill()
    prometheus.wait()


def test_rates_are_those_of_prometheus(node, stage, query):
    """The bots are busy at first. Five minutes later, only what they did since then may count."""
    begin = time.monotonic()

    def start(identity: str, busy: int, quiet: int) -> None:
        sample = SampleBot(identity, commands=10, seed=busy)
        chance = random.Random(identity)
        port = free_port()
        start_http_server(port, "127.0.0.1", sample.adapter.registry)

        def work() -> dict:
            usual = busy if time.monotonic() - begin < 60 else quiet
            sample.work(BEAT_SECONDS, int(usual * chance.uniform(0.9, 1.1)), ratelimits=usual // 50)
            return sample.snapshot()
        stage.bot(node, identity, "asia", snapshot=work, beat=BEAT_SECONDS, scrape_target=f"127.0.0.1:{port}")
    start("asia-0", busy=1_000, quiet=50)
    start("asia-1", busy=100, quiet=300)
    time.sleep(60 + WINDOW_SECONDS + 45)

    clusters = node.clusters()
    for metric, text in QUERIES.items():
        theirs = query(text)
        ours = {identity: cluster["metrics"][metric] for identity, cluster in clusters.items()}
        print(metric, ours, theirs)
        if metric == "duration_p95_seconds":
            # As Argus does, a node gives the upper end of the bucket in which Prometheus estimates the value.
            theirs = {identity: min(end for end in DURATION_BUCKETS if end >= value) for identity, value in theirs.items()}
        assert len(theirs) == 2 and ours == pytest.approx(theirs, rel=0.02)
