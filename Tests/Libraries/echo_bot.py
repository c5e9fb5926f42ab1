"""An ordinary bot of any library, led to the fake Discord: `echo_bot.py LIBRARY plain|sharded`.

It answers each message with its text, and changes its presence every 5 s. After SIGUSR2, its event loop is blocked while
the file BLOCK exists. SIGHUP makes it close itself. With TOGETHER, it has the parts of together_parts.py. With
MOVING, it also loads all members, and has those of moving_parts.py.
SIGWINCH makes it send more gateway commands than Discord allows in a minute.
"""

import asyncio
import contextlib
import importlib
import os
import signal
import sys
import time

import moving_parts
import rollcall_adapters
import together_parts
import yarl

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API = f"{FAKE}/api/v10"
library, is_sharded = sys.argv[1], sys.argv[2] == "sharded"
tasks = []
is_moving = "MOVING" in os.environ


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

    async def burst():
        for _ in range(120):
            await change_presence()
        print("Burst sent")

    if not tasks:
        loop = asyncio.get_running_loop()
        tasks.append(loop.create_task(keep_changing()))
        loop.add_signal_handler(signal.SIGUSR2, block)
        loop.add_signal_handler(signal.SIGHUP, lambda: tasks.append(loop.create_task(close())))
        loop.add_signal_handler(signal.SIGWINCH, lambda: tasks.append(loop.create_task(burst())))
        if is_moving:
            tasks.append(loop.create_task(moving_parts.check_members(rollcall_adapters.peers(bot))))
        print(f"Process {os.getpid()} is ready, with {guilds} guilds")
        print("Leads:", rollcall_adapters.peers(bot).is_leader)


def attach(bot, count_guilds, count_members):
    rollcall_adapters.attach(bot)
    if is_moving:
        moving_parts.add(rollcall_adapters.peers(bot), count_members)
    if "TOGETHER" in os.environ:
        together_parts.add(rollcall_adapters.peers(bot), count_guilds)


if library == "hikari":
    import hikari

    intents = hikari.Intents.ALL_UNPRIVILEGED | (hikari.Intents.GUILD_MEMBERS if is_moving else 0)
    bot = hikari.GatewayBot(TOKEN, rest_url=API, banner=None, intents=intents)
    attach(bot, lambda: len(bot.cache.get_guilds_view()),
           lambda: [len(bot.cache.get_members_view_for_guild(guild)) for guild in bot.cache.get_guilds_view()])

    @bot.listen()
    async def on_guild(_: hikari.GuildAvailableEvent):
        if len(guilds := bot.cache.get_guilds_view()) >= 2 * len(os.environ["SHARDS"].split(",")):
            on_started(len(guilds), bot.update_presence, bot.close)

    @bot.listen()
    async def on_message(event: hikari.GuildMessageCreateEvent):
        if not event.is_bot:
            await event.message.respond(event.content)

    bot.run(check_for_updates=False)

elif library == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    Bot = interactions.AutoShardedClient if is_sharded else interactions.Client
    intents = interactions.Intents.GUILDS | interactions.Intents.GUILD_MESSAGES
    bot = Bot(intents=intents | interactions.Intents.GUILD_MEMBERS if is_moving else intents, fetch_members=is_moving)
    attach(bot, lambda: len(bot.guilds), lambda: [len(guild.members) for guild in bot.guilds])

    @interactions.listen()
    async def on_startup():
        on_started(len(bot.guilds), bot.change_presence, bot.stop)

    @interactions.listen()
    async def on_message_create(event):
        if not event.message.author.bot:
            await event.message.channel.send(event.message.content)

    bot.start(TOKEN)

else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    commands = importlib.import_module(f"{discord.__name__}.ext.commands")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    Bot = commands.AutoShardedBot if is_sharded else commands.Bot
    intents = discord.Intents.default()
    intents.members = is_moving
    bot = Bot(commands.when_mentioned, intents=intents)
    attach(bot, lambda: len(bot.guilds), lambda: [len(guild.members) for guild in bot.guilds])
    if is_moving and library == "discord.py":
        moving_parts.add_events(bot)

    @bot.event
    async def on_ready():
        on_started(len(bot.guilds), bot.change_presence, bot.close)

    @bot.event
    async def on_message(message):
        if not message.author.bot:
            await message.channel.send(message.content)

    bot.run(TOKEN)
