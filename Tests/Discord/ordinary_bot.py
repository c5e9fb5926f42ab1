"""A bot as tutorials write it: a module-level `bot`, decorators, a cog, task loops, a slash command and Argus.

Only the three lines with `rollcall_discord` differ from a bot without Rollcall.
"""

import os

import discord
import rollcall_discord
from argus import Argus
from discord.ext import commands, tasks

intents = discord.Intents.default()
intents.message_content = intents.members = True
bot = rollcall_discord.Bot(command_prefix="!", intents=intents)


@tasks.loop(seconds=1)
async def stats():
    print("stats", stats.current_loop, "closed" if bot.is_closed() else "open", sorted(bot.shards), len(bot.guilds))


@bot.event
async def setup_hook():
    print("setup_hook")
    await bot.load_extension("ordinary_cog")
    await bot.tree.sync()
    stats.start()


@bot.event
async def on_ready():
    print("on_ready", len(bot.guilds), sum(len(guild.members) for guild in bot.guilds))


@bot.command()
async def shutdown(context: commands.Context):
    await bot.close()


@bot.tree.command(name="ping")
async def slash(interaction: discord.Interaction):
    await interaction.response.send_message("pong")


Argus(bot, cluster_id=os.environ["CLUSTER_ID"])
rollcall_discord.run(bot)
