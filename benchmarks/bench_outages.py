"""Runs the rows of outage_faults.py and its siblings, each in its own network namespace. Exits with 1 on a missed goal."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import outage_failover  # noqa: F401 (adds its rows)
import outage_operations  # noqa: F401
import outage_regions  # noqa: F401
import outage_standbys
import judge
from outage_faults import ROWS, Row
from drill import Drill

ISOLATED = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-"]
COLUMNS = ["row", "dark, s (goal)", "lost", "doubled", "identifies", 'wrongly "up", s (goal)', "result"]


def table_line(cells: list[str]) -> str:
    return f"| {' | '.join(cells)} |"


def figure(seconds: float, goal: float | None) -> str:
    return f"{seconds:.1f}" + ("" if goal is None else f" ({goal:.0f})")


def measure(name: str, row: Row, drill: Drill) -> bool:
    """Runs a row, prints its line, and returns whether it met its goals."""
    missed, note = [], None
    try:
        note = row.run(drill)
    except AssertionError as error:
        traceback.print_exc()
        missed.append(str(error).partition("\n")[0])
    drill.fake.control("talk", rate=0)
    drill.run_for(2)
    replies = drill.replies
    dark, wrong = replies.longest_dark_seconds(time.monotonic()), max(drill.wrong_seconds.values(), default=0)
    goals = {
        "dark for too long": row.dark_max is None or dark <= row.dark_max,
        'wrongly "up" for too long': wrong <= row.wrong_max,
        "events lost": not row.is_lossless or replies.lost() == 0,
        "events doubled": replies.doubled() == 0,
        "two sessions on a shard": row.may_overlap or judge.overlap_ms(drill.events) == 0,
        "an identify broke a limit": not any(event.get("why") in ("bucket", "budget") for event in drill.events)}
    missed += [goal for goal, is_met in goals.items() if not is_met]
    print('wrongly "up":', drill.wrong_seconds, file=sys.stderr)
    result = "MISSED: " + "; ".join(missed) if missed else "met"
    print(table_line([f"`{name}`", figure(dark, row.dark_max), str(replies.lost()), str(replies.doubled()),
                      str(drill.identifies()), figure(wrong, row.wrong_max), result + (f"; {note}" if note else "")]))
    return not missed


def run_isolated(name: str, logs: Path) -> bool:
    with (logs / f"{name}.log").open("w") as log:
        done = subprocess.run([*ISOLATED, sys.executable, __file__, "--inside", str(logs / name), name],
                              stdout=subprocess.PIPE, stderr=log, text=True)
    print(done.stdout.strip() or table_line([f"`{name}`", *[""] * 5, f"FAILED: see {log.name}"]), flush=True)
    return done.returncode == 0


def main() -> bool:
    parser = argparse.ArgumentParser(
        prog="benchmarks/run outages", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="rows:\n" + "\n".join(f"  {name:24}{row.run.__doc__}" for name, row in ROWS.items())
        + "".join(f"\n  {name:24}{outage_standbys.DESCRIPTION}" for name in outage_standbys.ROWS))
    parser.add_argument("rows", nargs="*", metavar="ROW", help="default: all")
    parser.add_argument("--jobs", type=int, default=6, help="how many rows run side by side (default: 6)")
    parser.add_argument("--inside", type=Path, help=argparse.SUPPRESS)
    given = parser.parse_args()
    known = [*ROWS, *outage_standbys.ROWS]
    names = list(dict.fromkeys(given.rows or known))
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no such row: {', '.join(unknown)}")
    if given.jobs < 1:
        parser.error("--jobs must be at least 1")
    if given.inside:
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        if names[0] in outage_standbys.ROWS:
            cells, is_met = outage_standbys.measure(names[0], given.inside)
            print(table_line(cells))
            return is_met
        # Starting processes takes most of the processor time, so rows take turns at it.
        with (given.inside.parent / "launch.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            with contextlib.closing(Drill(given.inside, on_launched=lock.close)) as drill:
                return measure(names[0], ROWS[names[0]], drill)
    if subprocess.run([*ISOLATED, "true"]).returncode != 0:
        parser.error("cannot create a network namespace: run this as root")
    logs = Path(tempfile.mkdtemp(prefix="bench-outages-"))
    print(f"The logs are in {logs}\n", table_line(COLUMNS), table_line(["---"] * len(COLUMNS)), sep="\n", flush=True)
    with ThreadPoolExecutor(given.jobs) as pool:
        results = list(pool.map(lambda name: run_isolated(name, logs), [name for name in names if name in ROWS]))
    # Each of these keeps two cores busy.
    return all(results + [run_isolated(name, logs) for name in names if name not in ROWS])


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
