"""How a bot of the package leaves a shard: by `close`, by a loss, and by a handover."""

from __future__ import annotations

import asyncio

import pytest
from rollcall_discord import draining

import test_short_leases
from scripted import MusicBot, Orders, seen
from test_short_leases import in_loop, until

fake = test_short_leases.fake


async def left_session() -> dict:
    async with (script := Orders()).running(MusicBot(), hands_over=True):
        pass
    return script.bodies[-1]


@pytest.mark.parametrize("hands_over", [False, True])
@pytest.mark.parametrize("end", ["signal", "close"])
@in_loop
async def test_close_and_cog_unload_run_while_the_voice_players_exist(fake, end, hands_over):
    class Saving(MusicBot):
        async def close(self) -> None:
            self.story.append(f"closing {len(self.voice_clients)}")
            await super().close()

    async with (script := Orders()).running(bot := Saving(), hands_over=hands_over) as task:
        await bot.join(1)
        if end == "close":
            await bot.close()
            await task
    assert bot.story == ["closing 1", "saved 1", "left 1"]
    assert script.requests[-1] == ("/handover" if hands_over else "/disconnect")
    await until(lambda: seen(fake, "close"))
    assert [event["code"] for event in seen(fake, "close")] == [4000 if hands_over else 1000]


@in_loop
async def test_a_close_that_fails_still_ends_voice_and_frees_the_shard(fake):
    class Failing(MusicBot):
        async def close(self) -> None:
            raise OSError("disk full")

    with pytest.raises(OSError, match="disk full"):
        async with (script := Orders()).running(bot := Failing()):
            await bot.join(1)
    assert bot.story == ["left 1"] and script.requests[-1] == "/disconnect"


@in_loop
async def test_a_shard_that_is_lost_during_a_slow_close_is_disconnected(fake):
    class Slow(MusicBot):
        async def close(self) -> None:
            script.status = 404
            script.order(self)
            await until(lambda: not fake.live())
            self.story.append("disconnected")
            await super().close()

    async with (script := Orders()).running(bot := Slow()):
        pass
    assert bot.story == ["disconnected", "saved 0"]


@pytest.mark.parametrize("loss", ["refused", "evacuated", "handed over", "refused while disconnected"])
@in_loop
async def test_each_loss_of_a_shard_is_announced_with_a_lost_lease(fake, loss):
    class Listening(MusicBot):
        async def on_shard_disconnect(self, shard_id: int) -> None:
            heard.append((shard_id, self.lease.is_lost(), len(self.guilds)))

    heard = []
    async with (script := Orders()).running(bot := Listening(), hands_over=loss == "handed over"):
        if loss == "refused while disconnected":
            fake.control("refuse")
            await until(lambda: heard)
        script.status = 404 if loss.startswith("refused") else 204
        script.order(bot, leave="move")
        await until(lambda: ("/handover" if loss == "handed over" else "/disconnect") in script.requests)
    assert [each for each in heard if each[1]] == [(0, True, 2)]


@in_loop
async def test_a_waiting_handler_does_not_hold_up_an_interaction_and_still_answers(fake, monkeypatch):
    monkeypatch.setattr(draining, "HANDLER_SECONDS", 600)
    may_answer = asyncio.Event()

    class Waiting(MusicBot):
        async def on_message(self, message) -> None:
            if message.author.bot:
                return
            await super().on_message(message)
            await may_answer.wait()
            await message.channel.send(message.content)

    async with (first := Orders()).running(former := Waiting(), hands_over=True) as task:
        fake.control("send", kind="message", guild=1)
        await until(lambda: former.messages)
        task.cancel()
        await until(lambda: all(run._pause for run in former._rollcall._runs))
        assert former.story == []
        for kind in ("message", "interaction"):
            fake.control("send", kind=kind, guild=1)
        await until(lambda: "/handover" in first.requests)
        assert former.story == ["saved 0"]
        async with Orders(first.bodies[-1]).running(successor := MusicBot(), hands_over=True):
            await until(lambda: successor.messages and successor.interaction_count)
            may_answer.set()
        await asyncio.wait({task})
    assert (former.messages, successor.messages) == ([1], [2])
    assert (former.interaction_count, successor.interaction_count) == (0, 1)
    assert [event["content"] for event in seen(fake, "reply")] == ["1"] and len(seen(fake, "identify")) == 1


@in_loop
async def test_without_an_interaction_a_handover_lets_handlers_end_before_close(fake):
    class Slow(MusicBot):
        async def on_message(self, message) -> None:
            await super().on_message(message)
            await asyncio.sleep(1)
            self.story.append("handled")

    async with Orders().running(bot := Slow(), hands_over=True):
        fake.control("send", kind="message", guild=1)
        await until(lambda: bot.messages)
    assert bot.story == ["handled", "saved 0"]


@in_loop
async def test_commands_from_a_guild_without_the_bot_are_answered_after_a_handover(fake):
    script = Orders(await left_session())
    fake.control("set", json={"guild_status": 404})
    async with script.running(bot := MusicBot(), hands_over=True):
        for count in (1, 2, 3):
            fake.control("send", kind="interaction", guild=99)
            await until(lambda count=count: len(seen(fake, "acknowledged")) == count)
        assert not bot.guilds
    assert len(seen(fake, "guild_read")) <= 3 and "/identify" not in script.requests
