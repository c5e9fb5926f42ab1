"""A bot of any library for test_python_signs.py: `signing_bot.py LIBRARY sharded`.

It answers a message with its text. The first word may ask for a `file`, a `chosen` or `forged` nonce, or a post `to` another
channel. It prints the nonce of each answer, and the outcome of its answer to each interaction. That waits while the file
`hold-TOKEN` exists in FOLDER.
"""

import asyncio
import importlib
import io
import os
import sys
from pathlib import Path

import rollcall_adapters
import yarl

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API = f"{FAKE}/api/v10"
library = sys.argv[1]


async def reply(text, channel_id):
    words = text.split()
    options = (with_file() if "file" in words else {}) | ({"nonce": words[-1]} if "chosen" in words else {})
    if "forged" in words:
        options["nonce"] = "rc0000000020" + "a" * 13
    message = await send(int(words[1]) if words[0] == "to" else int(channel_id), text, **options)
    print(f"Result {words[-1]}: {message.nonce}")


async def answer(token, request):
    print(f"Got {token}.")
    while Path(os.environ["FOLDER"], f"hold-{token}").exists():
        await asyncio.sleep(0.02)
    try:
        await request
        outcome = "ok"
    except Exception as error:
        outcome = getattr(error, "code", repr(error))
    print(f"Result {token.removeprefix('token-')}: {outcome}")


if library == "hikari":
    import hikari

    bot = rollcall_adapters.attach(hikari.GatewayBot(TOKEN, rest_url=API, banner=None))
    send = bot.rest.create_message

    def with_file():
        return {"attachment": hikari.Bytes(b"file", "file.txt")}

    @bot.listen()
    async def on_message(event: hikari.MessageCreateEvent):
        if not event.is_bot:
            await reply(event.content, event.channel_id)

    @bot.listen()
    async def on_interaction(event: hikari.InteractionCreateEvent):
        await answer(event.interaction.token, event.interaction.create_initial_response(4, "pong"))

    bot.run(check_for_updates=False)

elif library == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    intents = interactions.Intents.GUILDS | interactions.Intents.MESSAGES
    bot = rollcall_adapters.attach(interactions.AutoShardedClient(intents=intents))

    def with_file():
        return {"file": interactions.File(io.BytesIO(b"file"), "file.txt")}

    def send(channel_id, text, **options):
        return interactions.DM(client=bot, id=channel_id, type=1).send(text, **options)  # It needs no cached channel.

    @interactions.listen()
    async def on_raw_message_create(event):
        if not event.data["author"]["bot"]:
            await reply(event.data["content"], event.data["channel_id"])

    @interactions.listen()
    async def on_raw_interaction_create(event):
        await answer(event.data["token"], bot.http.post_initial_response({"type": 5}, event.data["id"], event.data["token"]))

    bot.start(TOKEN)

else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    bot = rollcall_adapters.attach(discord.AutoShardedClient(intents=discord.Intents.default(), guild_ready_timeout=0.5))

    def with_file():
        return {"file": discord.File(io.BytesIO(b"file"), "file.txt")}

    def send(channel_id, text, **options):
        return bot.get_partial_messageable(channel_id).send(text, **options)

    @bot.event
    async def on_message(message):
        if not message.author.bot:
            await reply(message.content, message.channel.id)

    @bot.event
    async def on_interaction(interaction):
        await answer(interaction.token, interaction.response.send_message("pong"))

    bot.run(TOKEN)
