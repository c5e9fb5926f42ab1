"""A bot whose `close()` works before and after the library's: `closing_bot.py LIBRARY plain|sharded`.

STYLE has words that say how it is written: `start` in place of `run`, `replaced` in place of an override, `stubborn` for a
thread that never ends, and `early`, `late` or `loop` for its own handler of SIGTERM.
"""

import asyncio
import importlib
import os
import signal
import sys
import threading

import rollcall_adapters
import yarl

FAKE, TOKEN, STYLE = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"], os.environ["STYLE"].split()
API = f"{FAKE}/api/v10"
library, is_sharded = sys.argv[1], sys.argv[2] == "sharded"
CLOSE = "stop" if library == "interactions.py" else "close"

if library == "hikari":
    import hikari

    Base, options = hikari.GatewayBot, {"token": TOKEN, "rest_url": API, "banner": None}
elif library == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    Base = interactions.AutoShardedClient if is_sharded else interactions.Client
    options = {"token": TOKEN, "intents": interactions.Intents.GUILDS}
else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    Base, options = discord.AutoShardedClient if is_sharded else discord.Client, {"intents": discord.Intents.default()}


async def close(bot):
    print("Step: closing")
    os.kill(os.getpid(), signal.SIGTERM)  # A second signal must change nothing.
    await asyncio.sleep(0.1)
    await getattr(Base, CLOSE)(bot)
    await asyncio.create_task(asyncio.sleep(0.3))
    print("Step: closed")


def handle(*_):
    print("Step: handled")
    threading.Timer(0.5, os._exit, [0]).start()


def create():
    if "early" in STYLE:
        signal.signal(signal.SIGTERM, handle)
    bot = rollcall_adapters.attach(type("Bot", (Base,), {} if "replaced" in STYLE else {CLOSE: close})(**options))
    if "replaced" in STYLE:
        setattr(bot, CLOSE, lambda: close(bot))
    if "late" in STYLE:
        signal.signal(signal.SIGTERM, handle)
    if "loop" in STYLE:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, handle)
    if "stubborn" in STYLE:
        threading.Thread(target=threading.Event().wait).start()
    return bot


async def start():
    bot = create()
    if library == "hikari":
        await bot.start(check_for_updates=False)
        await bot.join()
    else:
        await (bot.astart() if library == "interactions.py" else bot.start(TOKEN))


if "start" in STYLE:
    asyncio.run(start())
elif library == "hikari":
    create().run(check_for_updates=False)
elif library == "interactions.py":
    create().start()
else:
    create().run(TOKEN)
