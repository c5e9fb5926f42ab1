"""Starts this process again for `member-agent restart`, so that it runs the code that is on the disk now."""

from __future__ import annotations

import atexit
import contextlib
import os
import sys

from .lease import now


class RestartOrdered(Exception):
    """A rolling restart is under way, and this spare is older."""


def original_environment() -> dict[bytes, bytes]:
    """Without what the bot has added since: a `.env` file must be read again."""
    with contextlib.suppress(OSError), open("/proc/self/environ", "rb") as file:
        pairs = dict(item.partition(b"=")[::2] for item in file.read().split(b"\0") if b"=" in item[1:])
        if pairs:  # setproctitle blanks it.
            return pairs
    return dict(os.environb)


def original_directory() -> str:
    """The shell's spelling if there is one, because a deploy may point a link such as `current` elsewhere."""
    with contextlib.suppress(OSError, KeyError):
        if os.path.samefile(os.environ["PWD"], "."):
            return os.path.abspath(os.environ["PWD"])
    return os.getcwd()


_started_at = now()
_environment, _directory = original_environment(), original_directory()


def uptime() -> float:
    return now() - _started_at


def restart_at_exit() -> None:
    """The program first ends as it does after SIGTERM. The process keeps its id, so a service manager notices nothing."""
    atexit.register(replace_process)


def replace_process() -> None:
    # The handler that was registered last runs first, so the others are still due.
    atexit.unregister(replace_process)
    atexit._run_exitfuncs()
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            stream.flush()
    try:
        os.chdir(_directory)
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], _environment)
    except OSError as error:
        print(f"Cannot restart the bot: {error}", file=sys.stderr, flush=True)
        os._exit(1)
