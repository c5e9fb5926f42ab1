"""The Python package works outside the checkout."""

from __future__ import annotations

import subprocess
import sys

import pytest
from library_pool import ADAPTERS, ENVIRONMENTS
from planes import ROOT


def pip(*arguments: object) -> None:
    subprocess.run([sys.executable, "-m", "pip", *map(str, arguments), "--quiet", "--no-index",
                    f"--find-links={ENVIRONMENTS / 'wheels'}"], check=True, timeout=300)


@pytest.mark.long
@pytest.mark.parametrize("source", ["wheel", "git"])
def test_a_bot_runs_with_the_installed_package(new_pool, tmp_path, source):
    if source == "wheel":
        pip("wheel", "--wheel-dir", tmp_path, ADAPTERS)
        requirement, = tmp_path.glob("*.whl")
    else:
        requirement = f"git+{ROOT.as_uri()}#subdirectory=clients/adapters"
    pip("install", "--target", tmp_path / "installed", requirement)
    assert (tmp_path / "installed" / "rollcall_adapters" / "py.typed").exists()
    pool = new_pool(1, 1)
    pool.start("py-cord", PYTHONPATH=str(tmp_path / "installed"))
    pool.check_answers(identifies=1)
