"""Checks that each Swift target imports only what Package.swift gives it.

An undeclared import works as long as the build folder has the module from an earlier build, and fails in a clean one.
SwiftPM's `--explicit-target-dependency-import-check` lets it pass.

    swift package describe --type json | python3 scripts/checks/imports.py
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

TOOLCHAIN = {"Darwin", "Dispatch", "Foundation", "FoundationEssentials", "Glibc", "Musl", "PackagePlugin",
             "Synchronization", "Testing"}
# The groups are attributes or an access level, and the kind of a single declaration, as in `import func Glibc.log`.
IMPORT = re.compile(r"\s*(?:@\S+ |(?:public|package|internal|private) )*import (?:[a-z]+ )?(?P<module>\w+)")


def undeclared(package: dict[str, Any]) -> Iterator[str]:
    """A message for each import without a dependency. A product is taken to be named like its module."""
    modules = {target["name"]: target["c99name"] for target in package["targets"]}
    for target in package["targets"]:
        declared = {*TOOLCHAIN, *target.get("product_dependencies", []),
                    *(modules[name] for name in target.get("target_dependencies", []))}
        for source in target["sources"]:
            path = Path(target["path"], source)
            if path.suffix != ".swift":
                continue
            for number, line in enumerate(path.read_text().splitlines(), 1):
                if (found := IMPORT.match(line)) and found["module"] not in declared:
                    yield f"{path}:{number}: add {found['module']} to the dependencies of {target['name']} in Package.swift"


if __name__ == "__main__":
    sys.exit("\n".join(undeclared(json.load(sys.stdin))) or None)
