"""Real bots with handover through a restart and an evacuation. `benchmarks/run outages` does the same with ten."""

import pytest
import judge
import shards
import test_outages

world = test_outages.world


def grants(world):
    return [bot.log.read_text().count("Got shard") for bot in world.bots]


@pytest.mark.long
def test_a_restart_and_an_evacuation_lose_no_event_and_a_broken_version_stops_the_restart(world):
    world.bot_environment = {"ROLLCALL_HANDOVER": "1"}
    world.start(1, spares=0, nodes=3)
    own, other, _ = world.mesh.nodes
    world.add_bots(1)
    first, spare = world.bots
    processes = [bot.process.pid for bot in world.bots]
    world.wait("the spare waits", lambda: world.pool()["spares"] == 1)
    world.talk()

    # Otherwise it may be back before the spare has asked again.
    world.set_fault(first, "slow start")
    code, said = world.operate(other, "restart", "--all")
    assert code == 0 and said.endswith("Restarted 1 shard.\n"), said
    assert grants(world) == [1, 1] and world.starts(spare) == 2
    world.wait("the first bot has started again", lambda: world.starts(first) == 2 and world.pool()["spares"] == 1)
    world.set_fault(first, "")
    assert [bot.process.pid for bot in world.bots if bot.process.poll() is None] == processes

    code, said = world.operate(other, "drain", "--evacuate")
    assert code == 0 and "can be switched off" in said, said
    assert grants(world) == [2, 1]
    world.fake.control("talk", rate=0)
    world.wait("all messages are answered", lambda: world.replies.lost() == 0)
    assert (world.replies.doubled(), world.identifies(), judge.overlap_ms(world.events)) == (0, 0, 0)

    assert world.operate(other, "drain", "--undo")[0] == 0
    world.wait("the spare waits again", lambda: world.pool()["spares"] == 1)
    world.set_fault(spare, "unstartable")
    refusals = []

    def cancel_elsewhere():
        if not refusals and (done := shards.operate(other, "restart", "--cancel")).returncode:
            refusals.append(done.stderr)

    code, said = world.operate(own, "restart", "--all", "--timeout", "15s", meanwhile=cancel_elsewhere)
    assert code == 1 and "Gave up waiting for a restarted spare after 15 s" in said, said
    assert f"{own.name} leads the restart" in refusals[0]
    code, said = world.operate(own, "restart", "--all")
    assert code == 1 and "the spares have not come back" in said, said
    assert world.operate(own, "restart", "--cancel") == (0, "This node leads no restart or evacuation.\n")
    assert grants(world) == [2, 1] and world.starts(first) == 2
