"""Tells `Outcomes` about a library's commands and their errors, including errors that the bot's own handlers catch."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable
from typing import Any

from .outcomes import Outcomes

LIBRARIES = {"discord", "disnake", "nextcord", "interactions"}
REFUSALS = {"CommandError", "AppCommandError", "ApplicationCommandError", "ApplicationError", "CommandException"}
"""Libraries and bots derive from these the errors that turn a user away: checks, cooldowns and bad arguments."""
WRAPPERS = {"CommandInvokeError", "ApplicationCommandInvokeError", "ApplicationInvokeError", "HybridCommandError",
            "ConversionError"}
DEFECTS = {"CommandNotFound", "CommandSignatureMismatch", "ApplicationCommandOptionMissing"}
"""Discord offers a command that the code does not have."""


def is_mistake(error: Any) -> bool:
    kinds = {kind.__name__ for kind in type(error).__mro__ if kind.__module__.partition(".")[0] in LIBRARIES}
    return is_mistake(error.original) if kinds & WRAPPERS else bool(kinds & REFUSALS) and not kinds & DEFECTS


def interaction_in(context: Any) -> Any:
    """Takes an interaction or a library's context. Returns None for a command with a prefix."""
    context = getattr(context, "inner_context", context)  # A hybrid command of interactions.py.
    return getattr(context, "interaction", None) or (context if hasattr(context, "token") else None)


class CommandWatch:
    """A bot may call the library with any context, so a context without an id is ignored."""

    def __init__(self, outcomes: Outcomes) -> None:
        self._outcomes = outcomes

    def on_invoked(self, context: Any) -> None:
        """Interactions are counted at the gate."""
        with contextlib.suppress(Exception):
            if interaction_in(context) is None:
                self._outcomes.on_command(int(context.message.id), needs_answer=False)

    def on_error(self, context: Any, error: object) -> None:
        with contextlib.suppress(Exception):
            note = self._outcomes.on_mistake if is_mistake(error) else self._outcomes.on_error
            note(int((interaction_in(context) or context.message).id))

    def watch_error_handler(self, kind: Any, name: str) -> None:
        """The method takes a context and its error. Not every library or version has it."""
        watch_calls(kind, name, lambda context, error, *_: self.on_error(context, error))

    def watch_step(self, kind: Any, name: str, context_at: int = 0) -> None:
        """The method is a coroutine that raises the command's error. Not every library or version has it."""
        if (step := getattr(kind, name, None)) is None:
            return

        @functools.wraps(step)
        async def watched_step(command: Any, /, *arguments: Any, **options: Any) -> Any:
            try:
                return await step(command, *arguments, **options)
            except Exception as error:
                if len(arguments) > context_at:
                    self.on_error(arguments[context_at], error)
                error.__traceback__ = error.__traceback__ and error.__traceback__.tb_next  # Leaves out this frame.
                raise

        setattr(kind, name, watched_step)


def watch_calls(kind: Any, name: str, note: Callable[..., object]) -> None:
    """Shows `note` the arguments of a coroutine method, without adding a frame to its stack."""
    if (method := getattr(kind, name, None)) is None:
        return

    @functools.wraps(method)
    def watched(self: Any, /, *arguments: Any, **options: Any) -> Any:
        with contextlib.suppress(Exception):
            note(*arguments)
        return method(self, *arguments, **options)

    setattr(kind, name, watched)
