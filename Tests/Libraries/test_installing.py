"""The Python packages work outside the checkout."""

from __future__ import annotations

import shutil
import subprocess
import sys

import pytest
from library_pool import ADAPTERS, ENVIRONMENTS
from planes import ROOT


def pip(*arguments: object) -> None:
    subprocess.run([sys.executable, "-m", "pip", *map(str, arguments), "--quiet", "--no-index",
                    f"--find-links={ENVIRONMENTS / 'wheels'}"], check=True, timeout=300)


@pytest.mark.parametrize(("folder", "package"), [("python", "rollcall_discord"), ("adapters", "rollcall_adapters")])
def test_a_folder_works_when_copied_alone(tmp_path, folder, package):
    copy = shutil.copytree(ROOT / "clients" / folder, tmp_path / "copy", symlinks=True)
    assert not [path for path in (copy / package).rglob("*") if path.is_symlink()]
    subprocess.run([sys.executable, "-E", "-c", f"import {package}"], cwd=copy, check=True, timeout=60)


def test_both_packages_have_the_same_together():
    original, copy = ({path.name: path.read_text() for path in (ROOT / "clients" / package / "together").rglob("*.py")}
                      for package in ("adapters/rollcall_adapters", "python/rollcall_discord"))
    assert original and copy == original, "Edit the files in clients/adapters, and run clients/copy-together."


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
