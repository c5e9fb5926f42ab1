"""A bot whose program does not end when the bot does. LAUNCHER says why."""

import asyncio
import atexit
import os
import signal
import threading

import discord
import rollcall_discord
from rollcall_discord import restarting


def create() -> rollcall_discord.Client:
    return rollcall_discord.Client(intents=discord.Intents.none())


launcher = os.environ["LAUNCHER"]
print("started")
atexit.register(print, "exited")
restarting.THREAD_SECONDS = 0.1
if launcher == "thread":
    restarting.PROGRAM_SECONDS = 600
    threading.Thread(target=threading.Event().wait).start()
    rollcall_discord.run(create)
elif launcher == "thread that atexit stops":
    stop = threading.Event()
    threading.Thread(target=stop.wait).start()
    atexit.register(lambda: stop.set() or threading.Event().wait(0.3))
    rollcall_discord.run(create)
elif launcher == "blocked atexit":
    restarting.PROGRAM_SECONDS = restarting.EXIT_SECONDS = 0.2
    atexit.register(threading.Event().wait)
    rollcall_discord.run(create)
elif launcher == "again":
    restarting.PROGRAM_SECONDS = 600
    while True:
        rollcall_discord.run(create)
else:
    restarting.PROGRAM_SECONDS = 600 if launcher == "signal" else 0.2
    loop = asyncio.new_event_loop()
    loop.add_signal_handler(signal.SIGTERM, loop.stop)
    task = loop.create_task(rollcall_discord.start(create))
    task.add_done_callback(lambda _: print("returned"))
    loop.run_forever()
