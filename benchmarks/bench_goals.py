"""Runs the tests that note rates or upper bounds on time, and prints these figures. Exits with 1 if a goal is missed.

    benchmarks/run goals [pytest's arguments]

Method
- The tests have the mark `goals`, and run one at a time. Those with network namespaces need root.
- Each figure is measured once. Its goal follows from a lease, or from a guarantee in the manual.
"""

from __future__ import annotations

import subprocess
import sys

from planes import ROOT

NO_TEST_SELECTED = 5


def main() -> int:
    if {"-h", "--help"} & set(sys.argv):
        print(__doc__)
        return 0
    files = ROOT.glob("Tests/*/test_*.py")
    folders = sorted({file.parent for file in files if "pytest.mark.goals" in file.read_text()})
    codes = {subprocess.run([folder / "run", "--goals", *sys.argv[1:]], check=False).returncode for folder in folders}
    return int(codes - {NO_TEST_SELECTED} != {0})


if __name__ == "__main__":
    sys.exit(main())
