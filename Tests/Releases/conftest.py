"""Fixtures of the compatibility tests."""

from __future__ import annotations

from contextlib import closing

import pytest

from mesh import Mesh
from showcase import Showcase


@pytest.fixture
def mesh(own, tmp_path):
    """A mesh without nodes. Its clusters stay up for ten minutes without a heartbeat."""
    return own(Mesh(tmp_path, {"ttl_factor": 600}))


@pytest.fixture(scope="module")
def showcase(tmp_path_factory):
    with closing(Showcase(tmp_path_factory.mktemp("showcase"))) as made:
        yield made.build()
