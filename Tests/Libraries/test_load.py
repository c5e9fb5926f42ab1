"""Real bots that lag or leak (docs/operating/load.md)."""

from __future__ import annotations

import os
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml
from goals import goal
from jsonschema import Draft202012Validator
from library_pool import PYTHON_LIBRARIES, bot_command
from moving import DEADLINE_SECONDS, Moving
from planes import ROOT
from waiting import eventually, throughout

long = pytest.mark.long
MAIN = ["discord.py", "discord.js"]
MEASURING_SECONDS = 15


@pytest.fixture
def new_bots(own, tmp_path, library):
    def make(count: int = 1, block_seconds: float = 0, **settings) -> Moving:
        program = {"discord.py": "strained_bot.py", "discord.js": "strained_bot.js"}.get(library)
        command = f"BLOCK_SECONDS={block_seconds} exec {shlex.join(bot_command(library, 'sharded', program))}"
        bots = own(Moving(tmp_path / "bots", library, 1, count, 1, command=command, **settings))
        bots.wait_calm(count)
        return bots
    return make


@pytest.fixture
def on_idle_host(tmp_path) -> list[str]:
    """The start of a command line whose program sees idle processors, whatever else runs here."""
    (stat := tmp_path / "stat").write_text("".join(f"cpu{number} 0 0 0 0 0 0 0\n" for number in range(os.cpu_count())))
    wrapper = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/stat && exec "$@"', str(stat)]
    if subprocess.run([*wrapper, "true"], timeout=60).returncode:
        pytest.skip("needs a mount namespace")
    return wrapper


@contextmanager
def bursts(bots: Moving) -> Iterator[None]:
    """Every 5 s, all guilds get a message at once."""
    def send() -> None:
        while not is_over.wait(5):
            for guild in range(8 * bots.count):
                bots.fake.control("send", kind="message", guild=guild)

    bots.fake.control("set", json={"skew_ms": 0, "disorder_ms": 0})
    is_over, sender = threading.Event(), threading.Thread(target=send)
    sender.start()
    try:
        yield
    finally:
        is_over.set()
        sender.join()


def late_share(bots: Moving) -> float:
    """Of the messages of the last half minute."""
    now = time.monotonic()
    events = bots.fake.events(now - 30 - DEADLINE_SECONDS)
    answered = {int(event["content"]): event["at"] for event in events if event["event"] == "reply"}
    late = [answered.get(event["id"], now) - event["at"] > DEADLINE_SECONDS for event in events
            if event["event"] == "message" and event["at"] < now - DEADLINE_SECONDS]
    return sum(late) / len(late)


def problems(bots: Moving, kind: str) -> list[dict]:
    return [each for each in bots.pool()["problems"] if each["kind"] == kind]


def check_schema(bots: Moving) -> None:
    document = yaml.safe_load((ROOT / "docs" / "openapi.yaml").read_text())
    for path in ("/v1/shards", "/v1/scale", "/v1/overview"):
        schema = document["paths"][path]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
        Draft202012Validator(schema | {"components": document["components"]}).validate(bots.node.native(path))


def check_exact(bots: Moving, record_property) -> None:
    record_property("tally", str(tally := bots.tally()))
    assert tally.events > 100 and (tally.lost, tally.doubled) == (0, 0)


@pytest.mark.goals
@pytest.mark.parametrize("library", ["discord.py", *(pytest.param(each, marks=long)
                                                     for each in ["discord.js", *PYTHON_LIBRARIES[1:]])])
def test_the_figures_reach_the_api_and_the_metrics(new_bots):
    bots = new_bots()
    bots.talk(10, "role_update")
    # The first figure also covers a time without traffic.
    eventually("there has been traffic for two figures", lambda: len(bots.fake.events()) > 150, within=15, every=0.5)

    def has_figures() -> bool:
        (cluster,), (host,) = (pool := bots.pool())["clusters"], pool["hosts"]
        assert cluster["events_per_second"] > 0 and cluster["loop_delay_seconds"] >= 0, cluster
        assert 20 << 20 < cluster["memory_bytes"] < host["usable_memory_bytes"] <= host["memory_bytes"], (cluster, host)
        return host["clusters"] == 1 and bots.node.native("/v1/scale")["wished_hosts"] >= 1
    eventually("the figures are there", has_figures, within=40, every=0.5)
    cluster = bots.pool()["clusters"][0]
    goal("events a second", cluster["events_per_second"], at_least=8, at_most=12)
    goal("seconds of loop delay", cluster["loop_delay_seconds"], at_most=0.5)
    check_schema(bots)
    metrics = set(re.findall(r"^rollcall_(\w+)\{", bots.node.get("/metrics").text, re.MULTILINE))
    assert metrics >= {"wished_hosts", "cluster_memory_bytes", "cluster_processors", "cluster_loop_delay_seconds",
                       "cluster_events_per_second", "host_memory_bytes", "host_free_memory_bytes",
                       "host_usable_memory_bytes", "host_processors", "host_usable_processors"}


@long
@pytest.mark.parametrize("library", MAIN)
def test_a_leaking_process_is_replaced_twice_in_a_row(new_bots, record_property):
    bots = new_bots(flags=["--max-memory", "200M"])
    bots.talk(5)
    for count in (1, 2):
        throughout("a process below the limit stays", lambda count=count: len(bots.noted("started")) == count,
                   seconds=MEASURING_SECONDS + 5)
        began, process = time.monotonic(), Path("/proc", bots.noted("started")[-1])
        os.kill(int(process.name), signal.SIGUSR2)
        eventually("it has ended", lambda process=process: not process.exists(), within=60)
        record_property("replaced after", f"{time.monotonic() - began:.0f} s")
    check_exact(bots, record_property)
    assert len(bots.noted("started")) == 3 and not problems(bots, "memory limit")


@long
@pytest.mark.parametrize("library", MAIN)
def test_a_limit_that_fresh_processes_exceed_is_a_problem_and_no_loop(new_bots):
    bots = new_bots(flags=["--max-memory", "10M"])
    (problem,) = eventually("it is a problem", lambda: problems(bots, "memory limit"), within=60, every=1)
    assert "a new process would not help" in str(problem)
    check_schema(bots)
    throughout("the process stays", lambda: len(bots.noted("started")) == 1, seconds=3 * MEASURING_SECONDS)


@pytest.mark.goals
@long
@pytest.mark.parametrize("library", MAIN)
def test_a_bot_that_blocks_grows_until_its_answers_are_on_time(new_bots, on_idle_host, record_property):
    """A burst blocks each of two processes for 3.2 s, and each of four for 1.6 s. `--grow-to` waits for ten minutes."""
    bots = new_bots(2, block_seconds=0.4, wrapper=on_idle_host, grow_to=8)
    began = time.monotonic()

    def wished() -> int:
        return bots.node.native("/v1/scale")["wished_shards"]

    with bursts(bots):
        eventually("more shards are wished", lambda: wished() > 2, within=90, every=2)
        record_property("wished", f"after {time.monotonic() - began:.0f} s, with {late_share(bots):.0%} of the answers late")
        assert late_share(bots) > 0.1
        eventually("it grows", lambda: bots.pool()["total_shards"] == 4, within=620, every=2)
        bots.wait_calm(4)
        record_property("grown", f"after {time.monotonic() - began:.0f} s")
        wishes, late_shares, load_problems = [], [], []

        def has_four() -> bool:
            wishes.append(wished())
            late_shares.append(late_share(bots))
            load_problems.extend(problems(bots, "load"))
            return bots.pool()["total_shards"] == 4
        throughout("it keeps four shards", has_four, seconds=100, every=2)
        assert min(wishes) == 4
        goal("shards that are wished afterwards", max(wishes), at_most=4)
        goal("problems of load afterwards", len(load_problems), at_most=0)
        goal("share of late answers afterwards", min(late_shares), at_most=0)
    check_exact(bots, record_property)
    assert len(bots.noted("started")) == 6
