"""What echo_bot.py notes in the file MOVING while it is moved."""

import os

counters = []


def note(text):
    with open(os.environ["MOVING"], "a") as log:
        log.write(f"{os.getpid()} {text}\n")


def add(peers, count_members):
    counters.append(count_members)
    note(f"started {'standby' if peers.is_standby else 'active'}")
    peers.before_switch(lambda: note("leaving"))
    peers.handle("standby")(lambda _: peers.is_standby)
    peers.handle("members")(lambda _: count_members())


async def check_members(peers):
    if os.environ.get("ROLLCALL_STANDBY"):
        await peers.wait_until_active()
        note(f"members {min(counters[0]())}")


def add_events(bot):
    @bot.tree.command()
    async def ping(interaction):
        await interaction.response.defer()

    @bot.event
    async def on_raw_reaction_add(reaction):
        note(f"reaction {reaction.message_id}")

    @bot.event
    async def on_connect():
        if "CRASH" in os.environ:
            os._exit(3)
