"""Fixtures: meshes of real processes, and real Argus clients. Failed tests show the logs."""

from __future__ import annotations

import random

import pytest

from argus_clients import Stage
from mesh import QUICK, Mesh, OriginalMesh
from networks import CutMesh
from planes import AgentPlane, ArgusPlane, Plane, agent_binary

LONG_LIVED = QUICK | {"ttl_factor": 600}
"""Settings for servers that tests share: clusters do not go down, and reports are published each second."""

_open: dict[str, list] = {}


def pytest_addoption(parser):
    parser.addoption("--long", action="store_true", help="also run the tests that are marked as long")


def pytest_collection_modifyitems(config, items):
    if not config.getoption("--long"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("long")])
        items[:] = [item for item in items if not item.get_closest_marker("long")]


@pytest.fixture(autouse=True, scope="session")
def seeded():
    random.seed()


@pytest.fixture
def stage():
    stage = Stage()
    yield stage
    stage.close()


def _tracked(request, thing):
    _open.setdefault(request.node.nodeid, []).append(thing)
    return thing


@pytest.fixture
def new_mesh(request, tmp_path):
    """Creates empty meshes of agents: `new_mesh().grow(3)`."""
    made = []

    def make(**settings) -> Mesh:
        agent_binary()
        made.append(_tracked(request, Mesh(tmp_path / f"fleet-{len(made)}", settings)))
        return made[-1]
    yield make
    for mesh in made:
        mesh.close()


@pytest.fixture
def mesh(new_mesh) -> Mesh:
    """Three sidecars in one mesh."""
    return new_mesh().grow(3)


@pytest.fixture
def voters(new_mesh) -> Mesh:
    """Three sidecars that found the voters together, so that all of them vote."""
    mesh = new_mesh(bootstrap_expect=3).grow(3)
    mesh.wait_voters(3)
    return mesh


@pytest.fixture
def new_cut_mesh(request, tmp_path):
    """Creates a mesh of voters whose network can be cut: `new_cut_mesh(3)`."""
    made = []

    def make(count: int) -> CutMesh:
        made.append(_tracked(request, CutMesh(tmp_path / "fleet", {"ttl_factor": 60, "bootstrap_expect": count})))
        return made[-1].build(count)
    yield make
    for mesh in made:
        mesh.close()


@pytest.fixture
def new_cut_network(request, tmp_path):
    """Creates nodes whose network can be cut, without starting them: `new_cut_network(6, max_shards=3)`."""
    made = []

    def make(count: int, **settings) -> CutMesh:
        made.append(_tracked(request, CutMesh(tmp_path / "fleet", {"ttl_factor": 60} | settings)))
        return made[-1].wire(count)
    yield make
    for mesh in made:
        mesh.close()


@pytest.fixture(params=["original", "rollcall"])
def either_mesh(request, tmp_path):
    """Three sidecars, or the original control plane instead of them."""
    if request.param == "rollcall":
        agent_binary()
    kind = OriginalMesh if request.param == "original" else Mesh
    mesh = _tracked(request, kind(tmp_path / "fleet"))
    yield mesh.grow(3)
    mesh.close()


def make_plane(kind: str, directory, settings) -> Plane:
    if kind == "original":
        return ArgusPlane("argus", directory / "argus", settings)
    return AgentPlane("solo", directory / "solo", settings)


@pytest.fixture(params=["original", "rollcall"], scope="module")
def plane(request, tmp_path_factory):
    """The server for all tests of a module: the original, or a single agent.

    Tests share it, so each uses its own identities and fleets.
    """
    directory = tmp_path_factory.mktemp(request.param)
    plane = make_plane(request.param, directory, LONG_LIVED)
    _open.setdefault(request.node.nodeid, []).append(plane)
    yield plane.start()
    plane.close()


@pytest.fixture(params=["original", "rollcall"])
def new_plane(request, tmp_path):
    """Creates single servers with their own settings: the original, or an agent."""
    made = []

    def make(**settings) -> Plane:
        plane = make_plane(request.param, tmp_path / str(len(made)), QUICK | settings)
        made.append(_tracked(request, plane))
        return plane
    make.is_original = request.param == "original"
    yield make
    for plane in made:
        plane.close()


@pytest.fixture(scope="module")
def agent(tmp_path_factory):
    """A single agent, for tests that the original cannot pass."""
    plane = AgentPlane("solo", tmp_path_factory.mktemp("agent"), LONG_LIVED)
    yield plane.start()
    plane.close()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        for thing in _open.get(item.nodeid, []) + _open.get(item.parent.nodeid, []):
            report.sections.append(("node logs", thing.logs() if isinstance(thing, Mesh) else thing.tail()))
