"""A majority of the voters is lost for good, and an operator recovers with those that are left."""

from __future__ import annotations

import re
import shutil

from shards import stopped
from waiting import eventually, throughout


def test_numbers_go_on_after_two_of_three_voters_are_lost(voters):
    first, second, third = voters.nodes
    for i, node in enumerate(voters.nodes):
        assert node.register(f"asia-{i}", "asia").json()["number"] == i + 1
    voters.everywhere("three numbers", lambda node: len(node.numbers()) == 3)
    second.kill()
    third.kill()
    shutil.rmtree(second.state_dir)
    eventually("the majority is missed", lambda: first.status()["has_majority"] is False, within=60)
    assert first.register("asia-3", "asia").json()["number"] is None

    refused = stopped(first, "recover-voters", "--yes")
    assert refused.returncode != 0 and "use" in refused.stderr, "the state of a running node was changed"
    first.terminate()
    refused = stopped(first, "recover-voters", answer="yes\n")
    assert refused.returncode != 0 and "Nothing was changed" in refused.stderr
    done = stopped(first, "recover-voters", answer="recover\n")
    assert done.returncode == 0, done.stdout + done.stderr
    lineage = re.search(r"adopt ([0-9a-f]{32})", done.stdout)
    assert lineage, done.stdout

    first.start()
    eventually("it votes alone", lambda: first.status()["has_majority"] is True)
    # The registration is pending since before the restart. It gets its number at the next attempt to decide it.
    eventually("asia-3 is numbered", lambda: first.register("asia-3", "asia").json()["number"] == 4)
    assert first.numbers() == {f"asia-{i}": ("asia", i + 1) for i in range(4)}

    # A former voter returns with its votes. It belongs to another lineage until an operator lets it adopt the new
    # one.
    third.start()
    eventually("they quarrel", lambda: third.status()["quarrel"] is not None and first.status()["quarrel"] is not None)
    assert third.register("asia-4", "asia").json()["number"] is None
    throughout("the old voter decides nothing", lambda: third.full_clusters()["asia-4"]["number"] is None, seconds=3)
    third.terminate()
    adopted = stopped(third, "adopt", lineage.group(1), "--yes")
    assert adopted.returncode == 0, adopted.stdout + adopted.stderr
    third.start()
    second.start()
    voters.wait_whole(within=60)
    eventually("asia-4 is numbered", lambda: third.register("asia-4", "asia").json()["number"] == 5)
    voters.same_everywhere("all agree", lambda node: node.numbers(),
                           {f"asia-{i}": ("asia", i + 1) for i in range(5)}, within=30)
    assert all(node.status()["quarrel"] is None for node in voters.nodes)
