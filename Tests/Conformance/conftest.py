"""Fixtures: meshes of real processes, and real Argus clients."""

from __future__ import annotations

import itertools
import random

import pytest

from argus_clients import ArgusClients
from mesh import LONG_LIVED, QUICK, Mesh, OriginalMesh
from networks import CutMesh
from places import ExecMesh
from planes import ArgusPlane, Node, Plane


@pytest.fixture(autouse=True, scope="session")
def seeded():
    random.seed()


@pytest.fixture
def stage(own):
    return own(ArgusClients())


@pytest.fixture
def mesh(new_mesh) -> Mesh:
    """Three sidecars in one mesh."""
    return new_mesh().grow(3)


@pytest.fixture
def host(own, tmp_path) -> ExecMesh:
    return own(ExecMesh(tmp_path))


@pytest.fixture
def voters(new_mesh) -> Mesh:
    """Three sidecars that found the voters together, so that all of them vote."""
    mesh = new_mesh(bootstrap_expect=3).grow(3)
    mesh.wait_voters(3)
    return mesh


@pytest.fixture
def new_cut_mesh(own, tmp_path):
    """Creates a mesh of voters whose network can be cut: `new_cut_mesh(3)`."""
    return lambda count: own(CutMesh(tmp_path / "fleet", {"ttl_factor": 60, "bootstrap_expect": count})).build(count)


@pytest.fixture
def new_cut_network(own, tmp_path):
    """Creates nodes whose network can be cut, without starting them: `new_cut_network(6, max_shards=3)`."""
    return lambda count, **settings: own(CutMesh(tmp_path / "fleet", {"ttl_factor": 60} | settings)).wire(count)


@pytest.fixture(params=["original", "rollcall"])
def either_mesh(request, own, tmp_path):
    """Three sidecars, or the original control plane instead of them."""
    kind = OriginalMesh if request.param == "original" else Mesh
    return own(kind(tmp_path / "fleet")).grow(3)


def make_plane(kind: str, directory, settings) -> Plane:
    if kind == "original":
        return ArgusPlane("argus", directory / "argus", settings)
    return Node("solo", directory / "solo", settings)


@pytest.fixture(params=["original", "rollcall"], scope="module")
def plane(request, tmp_path_factory):
    """The server for all tests of a module: the original, or a single agent.

    Tests share it, so each uses its own identities and fleets.
    """
    directory = tmp_path_factory.mktemp(request.param)
    plane = make_plane(request.param, directory, LONG_LIVED)
    yield plane.start()
    plane.close()


@pytest.fixture(params=["original", "rollcall"])
def new_plane(request, own, tmp_path):
    """Creates single servers with their own settings: the original, or an agent."""
    numbers = itertools.count()

    def make(**settings) -> Plane:
        return own(make_plane(request.param, tmp_path / str(next(numbers)), QUICK | settings))
    make.is_original = request.param == "original"
    return make


@pytest.fixture(scope="module")
def agent(tmp_path_factory):
    """A single agent, for tests that the original cannot pass."""
    plane = Node("solo", tmp_path_factory.mktemp("agent"), LONG_LIVED)
    yield plane.start()
    plane.close()
