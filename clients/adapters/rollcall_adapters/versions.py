"""The versions of the libraries that the adapters support (docs/bots/libraries.md)."""

from __future__ import annotations

import re
import sys

from .program import UsageError

SUPPORTED = {
    "discord.py": ((2, 0), 3),
    "py-cord": ((2, 0), 3),
    "disnake": ((2, 0), 3),
    "nextcord": ((2, 0), 4),
    "hikari": ((2, 0), 3),
    "interactions.py": ((5, 16), 6),
}
"""The first version that is supported, and the first major version that is not."""


def require_supported(package: str) -> None:
    module = sys.modules[package]
    is_py_cord = getattr(module, "__title__", "") == "pycord"
    name = "py-cord" if is_py_cord else {"discord": "discord.py", "interactions": "interactions.py"}.get(package, package)
    first, end = SUPPORTED[name]
    version = tuple(int(part) for part in re.findall(r"\d+", module.__version__)[:2])
    # A library that runs from its source may call itself 0.0.0.
    if version != (0, 0) and not first <= version < (end,):
        raise UsageError(f"rollcall-adapters supports {name} from {first[0]}.{first[1]} on and before {end}.0, "
                         f"not {module.__version__}.")
