"""Runs the agent of a release, and records its interface, its state directories or the file of `exec`."""

from __future__ import annotations

import argparse
import os
import re
import time
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

import interface
import stored
from mesh import Mesh
from planes import ROOT
from showcase import Showcase

RUNS = 2
SETTLE_SECONDS = 15


def survey(directory: Path) -> set[str]:
    with closing(Showcase(directory)) as showcase:
        showcase.build()
        # The recorder cannot wait for fields that it does not know yet, such as those of a late notice.
        time.sleep(SETTLE_SECONDS)
        return showcase.survey()


def check_routes(lines: set[str], checkout: Path) -> None:
    """Stops if the release documents a route that the showcase does not call."""
    document = checkout / "docs" / "openapi.yaml"
    paths = yaml.safe_load(document.read_text())["paths"] if document.exists() else {}
    # The stream is recorded event by event, and the names of the page's files are no interface.
    for path in paths.keys() - {"/v1/events", "/assets/{name}"}:
        pattern = "[A-Z]+ " + re.sub(r"\{\w+\}", "[^/]+", path) + " [12]"
        if not any(re.match(pattern, line) for line in lines):
            raise SystemExit(f"{path} was not recorded. Add it to showcase.py.")


def write_interface(directory: Path, release: str, checkout: Path) -> Path:
    surveys = [survey(directory / str(run)) for run in range(RUNS)]
    lines = set.intersection(*surveys)
    for line in sorted(set.union(*surveys) - lines):
        print(f"left out, because not every run showed it: {line}")
    check_routes(lines, checkout)
    lines.update(interface.of_python_package(checkout))
    lines.update(interface.of_javascript_package(checkout))
    path = interface.RECORDINGS / f"{release}.txt"
    path.write_text("".join(f"{line}\n" for line in sorted(lines)))
    return path


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tests/Releases/record", description=__doc__)
    parser.add_argument("what", choices=["interface", "state", "clusters"])
    parser.add_argument("release", help="its version or commit, for the name of the file")
    parser.add_argument("agent", type=Path, help="its member-agent")
    parser.add_argument("--checkout", type=Path, default=ROOT, help="its sources (default: this checkout)")
    given = parser.parse_args()
    os.environ["ROLLCALL_AGENT"] = str(given.agent.resolve())
    with TemporaryDirectory() as directory:
        if given.what == "interface":
            print(write_interface(Path(directory), given.release, given.checkout.resolve()))
        elif given.what == "clusters":
            print(stored.write_clusters(Path(directory), given.release))
        else:
            with closing(Mesh(Path(directory), {"ttl_factor": 600})) as mesh:
                offered = set(interface.of_command_line())
                print(stored.write(mesh, given.release, has_shards="command shards" in offered,
                                   has_history="command events" in offered))


if __name__ == "__main__":
    main()
