"""Options, fixtures and reports for all Python tests."""

from __future__ import annotations

import itertools
import os
from collections import Counter
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

pytest.register_assert_rewrite("library_pool", "sites", "stage")

import goals  # noqa: E402
from fakes import Fake  # noqa: E402
from mesh import Mesh  # noqa: E402

OWNED = pytest.StashKey[list]()
PROCESSOR_SECONDS = pytest.StashKey[float]()


def pytest_addoption(parser):
    parser.addoption("--long", action="store_true", help="also run the tests that are marked as long")
    parser.addoption("--goals", action="store_true",
                     help="run only the tests with goals for rates and times, long ones too, and fail those that miss one")
    parser.addoption("--default-seconds", action="store_true",
                     help="Discord: run the acceptance tests with MAX_SECONDS 60 and a grace of 10 s, which takes minutes")
    parser.addoption("--times", type=Path, help="write each test's duration and processor time to this file")
    parser.addoption("--pictures", type=Path, help="Operations: save a picture of the view at each problem in this folder")


@pytest.hookimpl(tryfirst=True)  # Before xdist reads the groups.
def pytest_collection_modifyitems(config, items):
    def is_wanted(item) -> bool:
        if config.getoption("--goals"):
            return item.get_closest_marker("goals") is not None
        return config.getoption("--long") or not item.get_closest_marker("long")
    config.hook.pytest_deselected(items=[item for item in items if not is_wanted(item)])
    items[:] = filter(is_wanted, items)
    # Tests that share a module's fixture may build on each other, so one worker runs them in order.
    for item in items:
        if any(definitions[-1].scope == "module" for definitions in item._fixtureinfo.name2fixturedefs.values()):
            item.add_marker(pytest.mark.xdist_group(item.path.stem))


@pytest.fixture
def own(request):
    """`own(thing)` returns the thing, closes it after the test, and shows its `logs()` if the test fails."""
    with ExitStack() as cleanup:
        def register(thing):
            request.node.stash.setdefault(OWNED, []).append(thing)
            return cleanup.enter_context(closing(thing))
        yield register


@pytest.fixture
def new_mesh(own, tmp_path):
    """Creates empty meshes: `new_mesh().grow(3)`."""
    numbers = itertools.count()
    return lambda **settings: own(Mesh(tmp_path / f"fleet-{next(numbers)}", settings))


@pytest.fixture
def new_fake(own, tmp_path):
    """Creates fake Discords: `new_fake(shards=2)`."""
    numbers = itertools.count()
    return lambda **settings: own(Fake(tmp_path / f"discord-{next(numbers)}", **settings))


def processor_seconds() -> float:
    """The time of this process, and of the children whose end it has awaited."""
    return sum(os.times()[:4])


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item):
    item.stash[PROCESSOR_SECONDS] = processor_seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    goals.noted.clear()
    try:
        yield
    finally:
        item.user_properties += [(goal.what, str(goal)) for goal in goals.noted]
    assert not goals.noted or item.get_closest_marker("goals"), "without the mark `goals`, nothing would check its goals"
    if item.config.getoption("--goals"):
        missed = [f"{goal.what}: {goal}" for goal in goals.noted if not goal.is_met]
        assert not missed, "\n".join(missed)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.when == "teardown":
        report.processor_seconds = processor_seconds() - item.stash[PROCESSOR_SECONDS]
    if report.failed:
        things = [*item.stash.get(OWNED, []), *(item.funcargs or {}).values()]
        for thing in {id(it): it for it in things if callable(getattr(it, "logs", None))}.values():
            report.sections.append((f"logs of {type(thing).__name__}", thing.logs()))
    return report


def write_times(reports, file: Path) -> None:
    seconds, processor = Counter(), Counter()
    for report in reports:
        if isinstance(report, pytest.TestReport):
            seconds[report.nodeid] += report.duration
            processor[report.nodeid] += getattr(report, "processor_seconds", 0)
    file.write_text("".join(f"{took:7.2f} s {processor[test]:7.2f} s of processor  {test[:200]}\n"
                            for test, took in seconds.most_common()))


def pytest_terminal_summary(terminalreporter, config):
    """Prints the figures that tests gave to `record_property`, also those of failed tests."""
    if (file := config.getoption("--times")) and not hasattr(config, "workerinput"):
        write_times(itertools.chain(*terminalreporter.stats.values()), file)
    for report in itertools.chain(*terminalreporter.stats.values()):
        if getattr(report, "when", None) == "teardown" and report.user_properties:
            terminalreporter.write_line(report.head_line)
            for name, value in report.user_properties:
                terminalreporter.write_line(f"    {name}: {value}")
