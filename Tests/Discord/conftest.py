"""Reports what the tests on five hosts have measured."""

import pytest

from world import World


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item, nextitem):
    world = (item.funcargs or {}).get("world")
    if isinstance(world, World) and (nextitem is None or nextitem.path != item.path):
        item.user_properties += [("measured", line) for line in world.figures()]
