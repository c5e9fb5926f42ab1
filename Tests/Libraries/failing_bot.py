"""A bot of any library for test_python_canaries.py: `failing_bot.py LIBRARY sharded`.

The file FOLDER/N says what command number N does. The commands' own error handlers apologize, except to a refused user.
"""

import asyncio
import os
import sys
import traceback
from pathlib import Path

import rollcall_adapters
from differential_libraries import TOKEN, library_named

name = sys.argv[1]
library = library_named(name, is_sharded=True)
bot = rollcall_adapters.attach(library.bot)
others = rollcall_adapters.peers(bot)
others.after_switch(lambda: print("Restored."))
others.while_active(lambda: print("Active."))


def interaction_of(context):
    return getattr(context, "interaction", None) or (context if hasattr(context, "token") else None)


def number_of(context):
    return each.token.split("-")[-1] if (each := interaction_of(context)) else context.message.content.split()[-1]


def plan_of(context):
    return Path(os.environ["FOLDER"], number_of(context)).read_text().split()


async def check(context):
    if "misjudge" in plan_of(context):
        raise KeyError("a renamed role")
    return "refuse" not in plan_of(context)


async def run(context):
    print(f"Result {number_of(context)}: runs")
    for step in plan_of(context):
        if step == "answer":
            await library.reply(interaction_of(context), "pong")
        elif step == "raise":
            raise KeyError("a renamed column")
        while step == "wait" and "wait" in plan_of(context):
            await asyncio.sleep(0.02)


async def apologize(context, error):
    traceback.print_exception(error)
    if plan_of(context) == ["raise"] and interaction_of(context):
        await library.reply(interaction_of(context), "Something went wrong.")
    return True  # disnake then dispatches no event.


async def ping(context):
    await run(context)


if name == "hikari":
    import hikari

    bot.subscribe(hikari.InteractionCreateEvent, ping)
    bot.run(check_for_updates=False)

elif name == "interactions.py":
    import interactions
    from interactions.ext import prefixed_commands

    async def on_error(error, context):
        await apologize(context, error)

    prefixed_commands.setup(bot, default_prefix="!")
    made = [interactions.slash_command("ping")(ping), prefixed_commands.prefixed_command("ping")(ping)]
    bot._interaction_lookup["ping"] = made[0]  # The fake does not register commands.
    for command in made:
        command.checks.append(check)
        command.error(on_error)
        bot.add_command(command)
    del command  # The library would find it here, and add it again.
    bot.start(TOKEN)

else:
    bot.command_prefix = "!"
    if os.environ.get("HYBRID"):
        made = [bot.hybrid_command()(ping)]
    else:
        made = [bot.command()(ping), (bot.tree.command if name == "discord.py" else bot.slash_command)()(ping)]
    for command in made:
        command.checks.append(check)
        command.error(apologize)
    if name == "nextcord":
        made[1].from_callback(ping)
        made[1]._state = bot._connection
        bot.get_application_command = lambda _: made[1]

    @bot.event
    async def on_connect():
        """The forks would register their commands."""

    bot.run(TOKEN)
