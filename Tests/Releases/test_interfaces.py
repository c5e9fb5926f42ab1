"""A program that was written against a former release keeps working."""

from __future__ import annotations

import re
import shutil
from datetime import datetime
from pathlib import Path

import pytest

import interface
from planes import ROOT
from showcase import GUILDS
from waiting import eventually

SUPERSEDED: dict[str, dict[str, str]] = {}
"""For each release, the recorded lines that a later release contradicts, with the reason. The later release stands."""


def promised(recording: Path) -> set[str]:
    recorded = set(recording.read_text().splitlines())
    superseded = SUPERSEDED.get(recording.stem, {}).keys()
    assert superseded <= recorded
    return recorded - superseded


@pytest.fixture(scope="module")
def offered() -> set[str]:
    """The lines seen so far. The recordings share them, because some states end before the last one is compared."""
    return set(interface.of_python_package(ROOT))


@pytest.mark.parametrize("recording", sorted(interface.RECORDINGS.glob("*.txt")), ids=lambda path: path.stem)
def test_all_that_a_release_offered_is_still_offered(showcase, offered, recording):
    recorded = {line for line in promised(recording) if not line.startswith(interface.JAVASCRIPT)}

    def is_complete() -> bool:
        offered.update(showcase.survey())
        return not interface.missing(recorded, offered)
    try:
        eventually("all is offered", is_complete, within=20, every=1)
    except AssertionError as error:
        pytest.fail("\n".join([str(error), *interface.missing(recorded, offered)]), pytrace=False)


@pytest.mark.skipif(not shutil.which("node"), reason="needs Node.js")
def test_all_released_javascript_names_are_still_offered():
    recorded = {line for recording in interface.RECORDINGS.glob("*.txt") for line in promised(recording)
                if line.startswith(interface.JAVASCRIPT)}
    assert recorded and not interface.missing(recorded, set(interface.of_javascript_package(ROOT)))


def test_a_field_that_is_removed_or_changes_its_type_is_missing():
    before = set(interface.of_json("", {"kept": 1, "removed": None, "changed": [1], "filled": None}))
    after = set(interface.of_json("", {"kept": 1.5, "changed": ["1"], "filled": "text", "added": 1}))
    assert interface.missing(before, after) == [".changed[]: number", ".removed: null"]


# The values of deprecated fields. These tests also pass with the agent of c05abe2.

def columns(items: list[dict], *keys: str) -> list[tuple]:
    return [tuple(item.get(key) for key in keys) for item in items]


def test_the_overview_lists_the_troubles(showcase):
    def listed() -> bool:
        troubles = showcase.main.native("/v1/overview")["troubles"]
        assert columns(troubles["members"], "name", "region", "state", "clusters") == [("lost", "europe", "dead", 1)]
        assert columns(troubles["down"]["clusters"], "identity", "fleet", "number", "home") == [
            ("silent", "asia", 3, "main")]
        assert columns(troubles["shards"]["clusters"], "identity", "shards_up", "shards_total") == [("limping", 1, 2)]
        assert columns(troubles["pool_shards"]["shards"], "shard_id", "state", "holder") == [
            (1, "lost", "lost"), (2, "free", None), (3, "free", None)]
        assert [troubles[kind]["total"] for kind in ("down", "pending", "shards", "pool_shards")] == [1, 0, 1, 3]
        return True
    eventually("the troubles are listed", listed)


def test_the_overview_names_the_voters(showcase):
    overview = showcase.main.native("/v1/overview")
    assert columns(overview["voters"], "name", "state") == [("main", "alive")]
    assert (overview["has_majority"], overview["is_founding"], overview["quarrel"]) == (True, False, None)
    times = [datetime.fromisoformat(overview[key]) for key in ("started_at", "majority_since", "generated_at")]
    assert times == sorted(times)
    eventually("time passes", lambda: showcase.main.native("/v1/overview")["generated_at"] != overview["generated_at"])
    assert showcase.main.native("/v1/overview")["majority_since"] == overview["majority_since"]


def test_the_overview_says_why_a_cluster_is_pending(showcase):
    overview = showcase.founder.native("/v1/overview")
    assert (overview["voters"], overview["has_majority"]) == ([], False)
    assert overview["is_founding"] == showcase.founder.status()["is_founding"]
    assert overview["pending_reason"] == showcase.founder.full_clusters()["pending"]["pending_reason"]
    assert columns(overview["troubles"]["pending"]["clusters"], "identity", "number") == [("pending", None)]


def test_the_overview_names_the_other_mesh(showcase):
    quarrels = [showcase.rival.native(path)["quarrel"] for path in ("/v1/overview", "/v1/status")]
    in_overview, in_status = columns(quarrels, "lineage", "member", "address")
    assert in_overview == in_status


def test_the_largest_guild_count_keeps_its_former_name(showcase):
    sample = rf'^rollcall_largest_guild_count{{application="default".*}} {GUILDS}$'
    assert re.search(sample, showcase.main.get("/metrics").text, re.MULTILINE)


def test_the_json_webhook_gets_the_changes(showcase):
    def told() -> bool:
        changes = showcase.webhook.items("changes")
        assert set(columns(changes, "kind", "change", "identity", "fleet", "number", "reason")) >= {
            ("cluster", "numbered", "orphan", "asia", 4, None), ("cluster", "down", "orphan", "asia", 4, "node dead"),
            ("cluster", "down", "silent", "asia", 3, "missed beats")}
        assert set(columns(changes, "kind", "change", "application", "shard", "home")) >= {
            ("shard", "held", "default", 0, "main"), ("shard", "lost", "default", 1, "lost")}
        return True
    eventually("the changes are told", told)
    assert len({frozenset(body) for body in showcase.webhook.bodies}) == 1, "a receiver must find its key in every body"


def test_the_count_is_filled_into_the_discord_message(showcase):
    for body in showcase.discord_webhook.bodies:
        assert re.match(r"count=[1-9]\d* node=\W?main", body["content"])
