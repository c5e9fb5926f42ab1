"""A discord.py bot that notes the number of each event in an ordinary listener, and asks for sounds while it stands by."""

import os

import discord
import rollcall_adapters
import yarl
from moving_parts import note

FAKE = yarl.URL(os.environ["FAKE_DISCORD"])
NUMBERS = {
    "message": lambda message: message.content,
    "interaction": lambda interaction: interaction.token.removeprefix("token-"),
    "raw_reaction_add": lambda event: event.message_id,
    "member_update": lambda member: member.nick,
    "guild_channel_update": lambda channel: channel.name,
    "guild_role_update": lambda role: role.name,
    "voice_state_update": lambda data: data["session_id"],
    "raw_message_edit": lambda event: event.data["content"],
    "raw_message_delete": lambda event: event.message_id % (1 << 22),
    "guild_update": lambda guild: guild.name,
    "future_event": lambda data: data["number"]}

discord.http.Route.BASE = str(FAKE / "api/v10")
discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = FAKE.with_scheme("ws") / "gateway-socket"
bot = discord.AutoShardedClient(intents=discord.Intents.all(), chunk_guilds_at_startup=False)
rollcall_adapters.attach(bot)

for name, number_of in NUMBERS.items():
    async def listener(*arguments, number_of=number_of):
        note(f"event {number_of(arguments[-1])}")
    setattr(bot, f"on_{name}", listener)

# The library has no parser for the first two, and ignores a new session id in a voice state.
for name in "future_event", "soundboard_sounds", "voice_state_update":
    bot._connection.parsers[name.upper()] = lambda data, name=name: bot.dispatch(name, data)


@bot.event
async def on_ready():
    guild = bot.guilds[0]
    answer = bot.wait_for("soundboard_sounds")
    await bot._get_websocket(guild.id).send_as_json({"op": 31, "d": {"guild_ids": [str(guild.id)]}})
    await answer
    note("sounds")

bot.run(os.environ["DISCORD_TOKEN"])
