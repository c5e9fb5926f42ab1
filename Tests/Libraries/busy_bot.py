"""A bot that always has work in hand: `busy_bot.py LIBRARY`.

It makes a call before it answers a message, follows a command up after 4 s, and blocks its loop now and then. It counts all
events, and hands the count to its standby. With CRASH, it dies while it restores the count.
"""

import asyncio
import importlib
import os
import random
import sys
import time
from pathlib import Path

import rollcall_adapters
import yarl
from moving_parts import note

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API, SAVED = f"{FAKE}/api/v10", Path(os.environ["MOVING"] + ".saved")
library, state = sys.argv[1], {"count": 0, "is_set_up": False}


def count():
    state["count"] += 1
    if not state["is_set_up"]:
        note("early")


async def ready():
    await asyncio.sleep(2 if others.is_standby else 0)
    state["is_set_up"] = True
    await others.wait_until_active()
    while True:
        await asyncio.sleep(random.uniform(3, 8))
        time.sleep(0.4)


async def message(text, send):
    count()
    await send(await others.call("echo", text, shard=0))


async def command(defer, follow_up):
    count()
    await defer()
    await asyncio.sleep(4)
    await follow_up("done")


def reaction(message_id):
    count()
    note(f"reaction {message_id}")


if library == "hikari":
    import hikari

    bot = hikari.GatewayBot(TOKEN, rest_url=API, banner=None)

    @bot.listen()
    async def on_started(_: hikari.StartedEvent):
        await ready()

    @bot.listen()
    async def on_message(event: hikari.GuildMessageCreateEvent):
        if not event.is_bot:
            await message(event.content, event.message.respond)

    @bot.listen()
    async def on_interaction(event: hikari.InteractionCreateEvent):
        await command(lambda: event.interaction.create_initial_response(hikari.ResponseType.DEFERRED_MESSAGE_CREATE),
                      event.interaction.execute)

    @bot.listen()
    async def on_payload(event: hikari.ShardPayloadEvent):
        if event.name == "MESSAGE_REACTION_ADD":
            reaction(event.payload["message_id"])

elif library == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    intents = interactions.Intents.new(guilds=True, guild_messages=True, guild_message_reactions=True)
    bot = interactions.AutoShardedClient(intents=intents)
    del bot.processors["raw_message_reaction_add"]  # It would fetch the message.

    @interactions.listen()
    async def on_startup():
        await ready()

    @interactions.listen()
    async def on_message_create(event):
        if not event.message.author.bot:
            await message(event.message.content, event.message.channel.send)

    @interactions.listen()
    async def on_raw_interaction_create(event):
        await command(lambda: bot.http.post_initial_response({"type": 5}, event.data["id"], event.data["token"]),
                      lambda text: bot.http.post_followup({"content": text}, bot.app.id, event.data["token"]))

    @interactions.listen()
    async def on_raw_message_reaction_add(event):
        reaction(event.data["message_id"])

else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    bot = discord.AutoShardedClient(intents=discord.Intents.default())
    bot.on_ready = ready

    @bot.event
    async def on_message(received):
        if not received.author.bot:
            await message(received.content, received.channel.send)

    @bot.event
    async def on_raw_reaction_add(event):
        reaction(event.message_id)

    async def ping(interaction):
        await command(interaction.response.defer, interaction.followup.send)

    if library == "discord.py":
        discord.app_commands.CommandTree(bot).command()(ping)
    else:
        bot.on_interaction = ping

others = rollcall_adapters.peers(rollcall_adapters.attach(bot))
others.handle("echo")(lambda text: asyncio.sleep(0.05, text))
others.handle("count")(lambda _: state["count"])


@others.before_switch
async def save():
    SAVED.write_text(await asyncio.sleep(0.1, str(state["count"])))


@others.after_switch
async def restore():
    state["count"] = await asyncio.sleep(0.1, int(SAVED.read_text()))
    note("restoring")
    if "CRASH" in os.environ:
        raise ValueError("The saved state is unreadable.")


if library == "hikari":
    bot.run(check_for_updates=False)
else:
    (bot.start if library == "interactions.py" else bot.run)(TOKEN)
