"""Processes that note each SIGTERM in MOVING: `family_bot.py forwarding|silent COMMAND...`, `child`, `bare` or `bot`.

The first two are launchers. `bot` has a child and an adapter, and `bare` only a child.
"""

import asyncio
import os
import signal
import subprocess
import sys
import time

from moving_parts import note

SAVE_SECONDS = 2
"""A second signal would come in this time."""
role, signals = sys.argv[1], []


def on_signal(*_):
    signals.append(True)
    note(f"event {role}-signalled")


async def live():
    note(f"up {role}")
    while not signals:
        await asyncio.sleep(0.05)
    await asyncio.sleep(SAVE_SECONDS)
    note(f"event {role}-saved")
    os._exit(0)


def forward(*_):
    time.sleep(0.2)  # Two signals at once would count as one.
    program.terminate()


if role in ("forwarding", "silent"):
    program = subprocess.Popen(sys.argv[2:])
    signal.signal(signal.SIGTERM, forward if role == "forwarding" else signal.SIG_DFL)
    # The launcher gets its signal now. `sys.exit` would remove the handler first.
    os._exit(program.wait())

signal.signal(signal.SIGTERM, on_signal)
if role != "child":
    subprocess.Popen([sys.executable, __file__, "child"])
if role == "bot":
    import discord
    import rollcall_adapters
    import yarl

    discord.http.Route.BASE = os.environ["FAKE_DISCORD"] + "/api/v10"
    gateway = yarl.URL(os.environ["FAKE_DISCORD"]).with_scheme("ws") / "gateway-socket"
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = gateway
    bot = rollcall_adapters.attach(discord.Client(intents=discord.Intents.default()))
    bot.on_ready = live
    bot.run(os.environ["DISCORD_TOKEN"])
else:
    asyncio.run(live())
