"""Starts this process again for `member-agent restart`, so that it runs the code that is on the disk now."""

from __future__ import annotations

import atexit
import contextlib
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from functools import partial
from types import FrameType

from .lease import now

PROGRAM_SECONDS = 20.0
"""For the program to end after the bot. A launcher that runs its event loop for ever does not."""
THREAD_SECONDS = 3.0
"""For other threads to end after the main thread."""
EXIT_SECONDS = 10.0
"""For the functions of `atexit`, beyond the time of the program."""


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
_is_due = _is_called_off = _has_begun_exit = False
_exiting = threading.RLock()
"""Held for good by the thread that runs the functions of `atexit`."""


def uptime() -> float:
    return now() - _started_at


def watch_signals() -> None:
    """From now on, SIGTERM and Ctrl-C call the restart off. They still do what the program has set up for them."""
    def call_off(handler: Callable[[int, FrameType | None], object], number: int, frame: FrameType | None) -> None:
        global _is_called_off
        _is_called_off = True
        handler(number, frame)

    if threading.current_thread() is threading.main_thread():
        for number in (signal.SIGTERM, signal.SIGINT):
            if callable(handler := signal.getsignal(number)):  # Otherwise it kills the process, or is ignored.
                signal.signal(number, partial(call_off, handler))


def is_due() -> bool:
    return _is_due and not _is_called_off


def restart_at_exit() -> None:
    """The program first ends as it does after SIGTERM, if it does so in time.

    The process keeps its id, so a service manager notices nothing.
    """
    global _is_due
    if _is_due or _is_called_off:
        return
    _is_due = True
    atexit.register(on_exit)
    for watch in (watch_program, watch_exit):  # Both now: an interpreter that is ending may start no thread.
        threading.Thread(target=watch, name="rollcall-restart", daemon=True).start()


def on_exit() -> None:
    _exiting.acquire()  # If another thread is ending the program, the interpreter must not end under it.
    if not (_is_called_off or _has_begun_exit):
        end_program()


def watch_program() -> None:
    end = now() + PROGRAM_SECONDS
    while now() < end and threading.main_thread().is_alive():
        time.sleep(0.1)
    time.sleep(max(0, min(THREAD_SECONDS, end - now())))
    end_program()


def watch_exit() -> None:
    time.sleep(PROGRAM_SECONDS + EXIT_SECONDS)
    replace_process()


def end_program() -> None:
    global _has_begun_exit
    _exiting.acquire()
    _has_begun_exit = True
    # Also from `on_exit`: the function that was registered last runs first, so the others are still due.
    atexit._run_exitfuncs()
    replace_process()


def replace_process() -> None:
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(AttributeError, OSError, ValueError):
            stream.flush()
    if _is_called_off:
        os._exit(0)
    try:
        os.chdir(_directory)
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], _environment)
    except OSError as error:
        print(f"Cannot restart the bot: {error}", file=sys.stderr, flush=True)
        os._exit(1)
