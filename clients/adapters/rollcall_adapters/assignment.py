"""The shards that `exec` has given this process. A bot's `.env` file may overwrite the variables that name them."""

from __future__ import annotations

import json
import logging
import os
import sys
from collections.abc import Mapping
from typing import Any, NoReturn

log = logging.getLogger("rollcall_adapters")


def read_shards(environment: Mapping[str, str]) -> tuple[list[int], int] | None:
    """Returns their ids and the pool's size, or None if invalid. An older `exec` has the size only in SHARD_COUNT."""
    def value(name: str) -> Any:
        try:
            return json.loads(environment.get(name, ""))
        except ValueError:
            return None

    given = found if isinstance(found := value("ROLLCALL_EXEC"), dict) else {}
    try:
        ids = sorted(map(int, given.get("sessions", ()))) or value("SHARDS")
        count = int(given.get("shardCount") or value("SHARD_COUNT"))
        if not ids or not all(shard in range(count) for shard in ids):
            return None
    except (TypeError, ValueError):
        return None
    allowed = {"SHARDS": [ids], "SHARD_COUNT": [count], "SHARD_ID": ids}
    if wrong := [f"{key}={environment[key]}" for key in allowed if key in environment and value(key) not in allowed[key]]:
        log.warning("Ignoring %s: member-agent exec has given this process the shards %s of %d. Does a .env file set that?",
                    " and ".join(wrong), ids, count)
    return ids, count


def exit_for_wrong_shard(wanted: object, ids: list[int], count: int) -> NoReturn:
    """Libraries would catch an exception, and reconnect."""
    print(f"The library is about to identify as shard {wanted}, but member-agent exec has given this process the shards "
          f"{ids} of {count}. Do not change the bot's shard settings after attach().", file=sys.stderr, flush=True)
    os._exit(1)
