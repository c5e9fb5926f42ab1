from __future__ import annotations

import os
from pathlib import Path

import pytest

from debian import Debian
from planes import ROOT


@pytest.fixture(scope="session", autouse=True)
def needs_root():
    if os.geteuid() != 0:
        pytest.skip("needs root")


@pytest.fixture(scope="session")
def package():
    """Finds the package with this ending in .build/packages."""
    def find(ending: str) -> Path:
        found = list((ROOT / ".build/packages").glob(f"rollcall*{ending}"))
        assert len(found) == 1, f"run scripts/package first: there are {len(found)} packages *{ending}"
        return found[0]
    return find


@pytest.fixture(scope="session")
def debian(tmp_path_factory):
    made = Debian(tmp_path_factory.mktemp("debian"))
    yield made
    made.shut()
