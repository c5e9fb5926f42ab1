"""A bot of any library for test_bad_versions.py: `canary_bot.py LIBRARY sharded`.

It notes its hooks and events in the file MOVING.
FAULT makes it `crash` or `hang` at its first message, or `fail` each command.
"""

import os
import sys
import time
import traceback
from typing import Any

import rollcall_adapters
from differential_libraries import library_named
from moving_parts import note

FAULT = os.environ.get("FAULT")
library = library_named(sys.argv[1], is_sharded=True)
others = rollcall_adapters.peers(rollcall_adapters.attach(library.bot))
others.before_switch(lambda: note("hook saved"))
others.after_switch(lambda: note("hook restored"))


def look_up() -> None:
    raise KeyError("a renamed column")


async def on_message(event: Any) -> None:
    note(f"handled {getattr(event, 'message', event).content}")
    if FAULT == "hang":
        time.sleep(3600)
    if FAULT == "crash":
        try:
            look_up()
        except KeyError:  # The library would only log it.
            traceback.print_exc()
            os._exit(1)


async def on_command(_: Any, interaction: Any) -> None:
    note(f"handled {interaction.token.removeprefix('token-')}")
    if FAULT == "fail":
        look_up()
    await library.defer(interaction)


library.listen(on_message)
library.run(lambda: note("hook ready"), on_command, traceback.print_exception)
