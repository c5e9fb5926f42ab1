"""An ordinary bot of any library, led to the fake Discord: `echo_bot.py LIBRARY plain|sharded`.

It answers each message with its text, and changes its presence every 5 s. After SIGUSR2, its event loop is blocked while
the file BLOCK exists. SIGHUP makes it close itself. With TOGETHER, it has the parts of together_parts.py.
"""

import asyncio
import contextlib
import importlib
import os
import signal
import sys
import time

import rollcall_adapters
import together_parts
import yarl

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API = f"{FAKE}/api/v10"
library, is_sharded = sys.argv[1], sys.argv[2] == "sharded"
tasks = []


def block():
    print("Blocked")
    while os.path.exists(os.environ["BLOCK"]):
        time.sleep(0.1)


def on_started(guilds, change_presence, close):
    async def keep_changing():
        while True:
            await asyncio.sleep(5)
            with contextlib.suppress(Exception):  # Each library has its own error for a closed connection.
                await change_presence()

    if not tasks:
        loop = asyncio.get_running_loop()
        tasks.append(loop.create_task(keep_changing()))
        loop.add_signal_handler(signal.SIGUSR2, block)
        loop.add_signal_handler(signal.SIGHUP, lambda: tasks.append(loop.create_task(close())))
        print(f"Process {os.getpid()} is ready, with {guilds} guilds")
        print("Leads:", rollcall_adapters.peers(bot).is_leader)


def attach(bot, count_guilds):
    rollcall_adapters.attach(bot)
    if "TOGETHER" in os.environ:
        together_parts.add(rollcall_adapters.peers(bot), count_guilds)


if library == "hikari":
    import hikari

    bot = hikari.GatewayBot(TOKEN, rest_url=API, banner=None)
    attach(bot, lambda: len(bot.cache.get_guilds_view()))

    @bot.listen()
    async def on_guild(_: hikari.GuildAvailableEvent):
        if len(guilds := bot.cache.get_guilds_view()) == 2 * len(os.environ["SHARDS"].split(",")):
            on_started(len(guilds), bot.update_presence, bot.close)

    @bot.listen()
    async def on_message(event: hikari.GuildMessageCreateEvent):
        await event.message.respond(event.content)

    bot.run(check_for_updates=False)

elif library == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    Bot = interactions.AutoShardedClient if is_sharded else interactions.Client
    bot = Bot(intents=interactions.Intents.GUILDS | interactions.Intents.GUILD_MESSAGES)
    attach(bot, lambda: len(bot.guilds))

    @interactions.listen()
    async def on_startup():
        on_started(len(bot.guilds), bot.change_presence, bot.stop)

    @interactions.listen()
    async def on_message_create(event):
        await event.message.channel.send(event.message.content)

    bot.start(TOKEN)

else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    commands = importlib.import_module(f"{discord.__name__}.ext.commands")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    Bot = commands.AutoShardedBot if is_sharded else commands.Bot
    bot = Bot(commands.when_mentioned, intents=discord.Intents.default())
    attach(bot, lambda: len(bot.guilds))

    @bot.event
    async def on_ready():
        on_started(len(bot.guilds), bot.change_presence, bot.close)

    @bot.event
    async def on_message(message):
        await message.channel.send(message.content)

    bot.run(TOKEN)
