"""Uses `peers`, prints what it gets, and closes: `standalone_bot.py LIBRARY plain|sharded`. SKIP leaves out `attach`."""

import asyncio
import importlib
import json
import math
import os
import signal
import sys

import rollcall_adapters
import yarl

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API, name, is_sharded = f"{FAKE}/api/v10", sys.argv[1], sys.argv[2] == "sharded"
library = importlib.import_module({"py-cord": "discord"}.get(name, name.removesuffix(".py")))
if name == "hikari":
    bot = library.GatewayBot(TOKEN, rest_url=API, banner=None)
elif name == "interactions.py":
    library.api.http.route.Route.BASE = API
    bot = (library.AutoShardedClient if is_sharded else library.Client)(intents=library.Intents.GUILDS)
else:
    library.http.Route.BASE = library.http.Route.API_BASE_URL = API
    library.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    Bot = library.AutoShardedClient if is_sharded else library.Client
    bot = Bot(intents=library.Intents.default(), guild_ready_timeout=0.1)


def members():
    return [signal.getsignal(signal.SIGTERM), *(dict(getattr(each, "__dict__", {})) for each in (bot, *type(bot).__mro__))]


before = members()
others = rollcall_adapters.peers(bot if "SKIP" in os.environ else rollcall_adapters.attach(bot))
has_led, has_run_job, is_active = asyncio.Event(), asyncio.Event(), asyncio.Event()
others.handle("echo")(lambda value: value)
others.handle("nested")(lambda value: others.call("echo", value, shard=0))
others.handle("fail")(lambda _: 1 / 0)
others.handle("set")(lambda _: set())
others.handle("hang")(lambda _: asyncio.Event().wait())
others.on_leadership(lambda is_leader: is_leader and has_led.set())
others.every(0.05)(has_run_job.set)
others.while_active(is_active.set)
print("Unchanged:", members() == before, "Leads:", others.is_leader)


async def outcome(*arguments, **options):
    try:
        return await others.call(*arguments, **options)
    except rollcall_adapters.CallError as error:
        return [error.code, str(error), [each.shards for each in error.results], error.missing]
    except TypeError:
        return "TypeError"


async def on_ready(*_):
    assert others.is_leader or "ROLLCALL_EXEC" in os.environ
    await asyncio.gather(others.wait_until_active(), has_led.wait(), has_run_job.wait(), is_active.wait())
    while (await others.totals()) != rollcall_adapters.Totals(guilds=2, shards=1, running_shards=1, complete=True):
        await asyncio.sleep(0.05)
    results = await asyncio.gather(
        outcome("echo", {1: (math.nan, "ü")}), outcome("nested", 5, guild="81384788765712384"), outcome("echo", set()),
        outcome("fail"), outcome("set"), outcome("unknown"), outcome("hang", timeout=0.1), outcome("echo", shard=1),
        outcome("echo", "x" * 2**20), outcome(""), outcome("echo", shard=-1), outcome("echo", guild="general"),
        outcome("echo", shard=0, guild=1), outcome("echo", timeout=101))
    print("Results:", json.dumps(results), flush=True)
    await (bot.stop() if name == "interactions.py" else bot.close())


if name == "hikari":
    bot.subscribe(library.StartedEvent, on_ready)
    bot.run(check_for_updates=False)
elif name == "interactions.py":
    bot.add_listener(library.listen("startup")(on_ready))
    bot.start(TOKEN)
else:
    bot.event(on_ready)
    bot.run(TOKEN)
