"""Fixtures. The nodes, the bots and the fake Discord are those of ../Conformance and ../Discord."""

from __future__ import annotations

from contextlib import closing

import pytest

from mesh import Mesh
from showcase import Showcase


@pytest.fixture
def mesh(tmp_path):
    """A mesh without nodes. Its clusters stay up for ten minutes without a heartbeat."""
    with closing(Mesh(tmp_path, {"ttl_factor": 600})) as made:
        yield made


@pytest.fixture(scope="module")
def showcase(tmp_path_factory):
    with closing(Showcase(tmp_path_factory.mktemp("showcase"))) as made:
        yield made.build()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Adds the logs to a failed test."""
    report = (yield).get_result()
    for name, fixture in getattr(item, "funcargs", {}).items():
        if report.failed and name in ("mesh", "showcase", "rollout"):
            report.sections.append((name, fixture.logs()))


def pytest_terminal_summary(terminalreporter):
    """Prints the figures of the rolling upgrades, also of those that failed."""
    for outcome in ("passed", "failed"):
        for report in terminalreporter.getreports(outcome):
            if report.user_properties:
                terminalreporter.write_line(f"{report.head_line}: {outcome}")
                terminalreporter.write_line("    " + ", ".join(f"{name}: {value}" for name, value in report.user_properties))
