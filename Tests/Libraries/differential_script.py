"""The seeded script of test_differential.py. Each command has a guild of its own, so commands can overlap freely."""

from __future__ import annotations

import random
from dataclasses import dataclass, field

FAULTS = ["403", "404", "429", "502", "503", "502 after success", "400 in HTML", "404 cut short", "dropped"]
ANSWER_FAULTS = ["10062", "40060", *FAULTS]
OUTAGE = ["502"] * 5
"""It outlasts the retries of every library. Those in Python take up to 25 s for them."""

# Each word names an action of differential_bot.py and differential_bot.js.
ANSWERS = ["reply follow_up", "defer edit_reply follow_up", "reply reply", "reply send", "reply_in_background"]
POSTS = ["send", "send_with_nonce", "send_file"]
CLICK = "await_click reply follow_up"
EDITS = "send edit remove"
WITHOUT_FAULTS = {
    "interaction": [*ANSWERS, "defer_twice_at_once", "follow_up reply", "crash", "defer crash", "defer await_message"],
    "message": [*POSTS, CLICK, EDITS, "crash", "send crash", "crash_in_background", "crash_in_listener", "crash_in_check",
                "crash_in_collector", "await_message send await_message", "await_in_background",
                "await_rename", "listen_once await_message"]}


@dataclass
class Command:
    trigger: str
    """The kind of event that starts it."""
    actions: str
    catches: bool = True
    """Whether it goes on after an error. Otherwise the error reaches the library."""
    faults: list[str | None] = field(default_factory=list)
    """What happens to its requests, in order."""

    def __str__(self) -> str:
        return f"{self.trigger} `{self.actions}`{' with' if self.catches else ' without'} catch, faults {self.faults}"


def rounds_of(seed: int, has_outages: bool) -> list[list[Command]]:
    """A round begins when the previous one has ended. Every seed has each fault at each kind of request."""
    chance = random.Random(seed)

    def shuffled(commands: list[Command]) -> list[Command]:
        return chance.sample(commands, len(commands))

    def command(trigger: str, actions: str, *faults: str | None) -> Command:
        return Command(trigger, actions, chance.random() < 0.5, list(faults))

    plain = [Command(trigger, actions, catches=False) for trigger, each in WITHOUT_FAULTS.items() for actions in each]
    failing = [Command("interaction", actions, catches, [fault])
               for fault in ("10062", "40060") for actions in ANSWERS for catches in (True, False)]
    for fault in ANSWER_FAULTS:
        failing += [command("interaction", chance.choice(ANSWERS), fault), command("message", CLICK, None, fault)]
    for fault in FAULTS:
        failing += [command("message", actions, fault) for actions in POSTS]
        failing += [command("message", EDITS, None, fault), command("interaction", "defer follow_up", None, fault),
                    command("interaction", chance.choice(ANSWERS), fault, chance.choice(["10062", "40060", "429"]))]
    if has_outages:
        failing += [command("message", "send", *OUTAGE), command("interaction", "reply", *OUTAGE)]
    # hikari raises KeyError if an event arrives just as a waiter times out, and a reload would break other waiters.
    alone = Command("message", "await_in_vain reload_listeners")
    return [shuffled(plain + failing), [alone], shuffled(plain), [Command("message", "send count_connections")]]
