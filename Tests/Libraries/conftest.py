"""Fixtures, and the helpers of the conformance and Discord tests."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest

sys.path += [str(Path(__file__).resolve().parents[1] / folder) for folder in ("Conformance", "Discord")]
pytest.register_assert_rewrite("library_pool")

from library_pool import Pool  # noqa: E402


def pytest_addoption(parser):
    parser.addoption("--long", action="store_true", help="also run the tests that are marked as long")


def pytest_collection_modifyitems(config, items):
    if not config.getoption("--long"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("long")])
        items[:] = [item for item in items if not item.get_closest_marker("long")]


@pytest.fixture
def new_pool(tmp_path):
    """`new_pool(shards, max_concurrency)`. A failed test shows the logs of its bots."""
    made: list[Pool] = []

    def make(shard_count: int, max_concurrency: int) -> Pool:
        made.append(Pool(tmp_path, shard_count, max_concurrency))
        return made[-1]
    yield make
    for pool in made:
        pool.close()
        for bot in pool.bots:
            print(f"== {bot.name}\n{bot.tail()}")
