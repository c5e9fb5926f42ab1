"""What the adapters do when Discord refuses a request or a resume (docs/bots/rest-limits.md)."""

from __future__ import annotations

import time

import pytest
from crew import Crew
from library_pool import PYTHON_LIBRARIES, bot_command, ADAPTER_VARIABLES
from stage import under_exec
from waiting import eventually

long = pytest.mark.long
LIBRARIES = [name if name == "discord.py" else pytest.param(name, marks=long) for name in [*PYTHON_LIBRARIES, "discord.js"]]
BANNED = "has banned this host"


@pytest.fixture(params=LIBRARIES)
def crew(request, own, tmp_path) -> Crew:
    crew = own(Crew(tmp_path / "crew", request.param, 1, 1, move_after=0))
    kind = "plain" if crew.library == "nextcord" else "sharded"  # Its sharded client ignores resume addresses.
    crew.add_bot(crew.mesh.nodes[0], prefix=under_exec("--processes=1"), command=bot_command(crew.library, kind),
                 **ADAPTER_VARIABLES)
    eventually("it is connected", lambda: crew.pool()["states"]["connected"] == 1, within=60)
    return crew


def count(crew: Crew, kind: str) -> int:
    return sum(event["event"] == kind for event in crew.fake.events())


def test_one_refusal_is_no_ban_and_a_ban_in_json_is_seen_until_it_ends(crew):
    crew.fake.control("set", json={"firewall_refusals": 1})
    crew.fake.control("send", kind="message")
    eventually("the reply is refused", lambda: count(crew, "limited"))
    time.sleep(3)  # A ban would be reported by now.
    assert BANNED not in crew.bots[0].log.read_text()

    crew.fake.control("set", json={"invalid_limit": 0, "json_ban_seconds": 3000})
    crew.fake.control("send", kind="message")
    eventually("the ban is reported", lambda: crew.pool()["states"]["connected"] == 0, within=30)
    assert BANNED in crew.bots[0].log.read_text()
    crew.fake.control("set", json={"invalid_limit": 10_000})
    eventually("its end is seen without traffic", lambda: crew.pool()["states"]["connected"] == 1, within=30)
    assert count(crew, "identify") == 1


@pytest.mark.parametrize("delay_ms", [0, pytest.param(100_000, marks=long)], ids=["refusing", "silent"])
def test_a_session_resumes_at_the_gateway_if_its_address_is_dead(crew, delay_ms):
    crew.fake.control("set", json={"dead_address_ms": delay_ms})
    crew.fake.control("kill_resume_addresses")
    crew.fake.control("op7", shard=0)
    eventually("it has resumed", lambda: count(crew, "resumed"), within=25)
    crew.fake.control("send", kind="message")
    eventually("it answers", lambda: count(crew, "reply"))
    assert count(crew, "identify") == 1
    assert count(crew, "dead_address") == 1 or crew.library == "py-cord", "only py-cord resumes at the gateway anyway"
