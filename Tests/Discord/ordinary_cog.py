"""The commands of `ordinary_bot.py`. Each answers with its message's number."""

import multiprocessing
import time

import discord
from discord.ext import commands


class Menu(discord.ui.View):
    @discord.ui.button(label="Press")
    async def press(self, interaction, button):
        await interaction.response.send_message("pressed")


class Commands(commands.Cog):
    @commands.command()
    @commands.guild_only()
    @commands.bot_has_permissions(send_messages=True)
    async def ping(self, context, number):
        await context.send(number)

    @commands.command()
    @commands.dm_only()
    async def private(self, context, number):
        await context.send(number)

    @commands.command()
    async def menu(self, context, number):
        await context.send(number, view=Menu(timeout=None))

    @commands.command()
    async def block(self, context, seconds: float, number):
        print("blocked")
        time.sleep(seconds)
        await context.send(number)

    @commands.command()
    async def fork(self, context, number):
        """Leaves one worker running, and terminates another."""
        forking = multiprocessing.get_context("fork")
        for _ in range(2):
            started = forking.Event()
            worker = forking.Process(target=work, args=(context.bot, started), daemon=True)
            worker.start()
            started.wait()
        worker.terminate()
        worker.join()
        await context.send(number)

    @commands.command()
    async def reconnect(self, context, number):
        await context.bot.get_shard(context.guild.shard_id).reconnect()
        await context.send(number)

    async def cog_command_error(self, context, error):
        print("failed", type(error).__name__)

    @commands.Cog.listener()
    async def on_raw_reaction_add(self, reaction):
        print("reaction", reaction.message_id)


def work(bot, started):
    print("worker", "without a lease" if bot.lease.is_lost() else "with a lease")
    started.set()
    time.sleep(300)


async def setup(bot):
    await bot.add_cog(Commands())
