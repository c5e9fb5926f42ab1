"""`member-agent logs --follow` stays with a real bot's cluster (docs/operating/troubleshooting.md)."""

import re

import pytest
from follower import Follower
from moving import Moving
from waiting import eventually


@pytest.mark.long
def test_a_cluster_is_followed_through_a_failed_standby_a_deploy_a_move_and_a_dead_host(own, tmp_path):
    bots = own(Moving(tmp_path / "bots", "discord.py", 3, 1, 1, read_limit=0, profile="lan"))
    bots.wait_calm(1)
    home = bots.shards_by_host().index(1)
    reader, name = (home + 1) % 3, bots.mesh.nodes[home].name
    follower = own(Follower(bots.mesh.nodes[reader], tmp_path / "followed", "shard-0"))
    follower.wait_said("is ready")

    bots.deploy("echo marker broken $$; exit 3;")
    bots.command("restart", "--all", code=1)
    for text in ("starts as a standby", "marker broken", "ended with exit code 3"):
        follower.wait_said(text)
    bots.deploy("echo marker fixed $$;")
    bots.command("restart", "--all")
    follower.wait_said("marker fixed")
    bots.deploy("echo marker moved $$;")
    bots.command("drain", "--evacuate", host=home)
    follower.wait_said(f"{bots.mesh.nodes[bots.shards_by_host().index(1)].name}] marker moved")

    def markers(text: str) -> list[str]:
        return sorted(re.findall(r"\] (marker \w+ \d+)", text))
    eventually("each line is shown once", within=30,
               probe=lambda: markers(follower.said()) == markers("".join(bot.log.read_text() for bot in bots.bots)))
    assert "is missing" not in follower.said()

    bots.kill_host(home)
    follower.wait_said(f"Output from {name} is missing. Its node is down.")
    assert "marker moved" in bots.command("logs", host=reader, code=1)
