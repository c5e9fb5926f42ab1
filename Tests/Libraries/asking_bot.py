"""A bot that asks `GET /gateway/bot` itself during its start: `asking_bot.py LIBRARY`."""

import os
import sys

from rollcall_adapters import attach

API, TOKEN = f"{os.environ['FAKE_DISCORD']}/api/v10", os.environ["DISCORD_TOKEN"]

if sys.argv[1] == "hikari":
    import hikari

    bot = attach(hikari.GatewayBot(TOKEN, rest_url=API, banner=None))

    @bot.listen()
    async def on_starting(_: hikari.StartingEvent):
        print("Recommended:", (await bot.rest.fetch_gateway_bot_info()).shard_count)

    bot.run(check_for_updates=False)

elif sys.argv[1] == "interactions.py":
    import interactions

    interactions.api.http.route.Route.BASE = API
    bot = attach(interactions.AutoShardedClient(intents=interactions.Intents.GUILDS))

    @interactions.listen()
    async def on_login():
        print("Recommended:", (await bot.http.get_gateway_bot())["shards"])

    bot.start(TOKEN)

else:
    import disnake

    class Bot(disnake.AutoShardedClient):
        async def connect(self, **options):
            print("Recommended:", (await self.http.get_bot_gateway())[0])
            await super().connect(**options)

    disnake.http.Route.BASE = API
    attach(Bot()).run(TOKEN)
