"""Several hosts with bots that work together."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import requests
import shards
from library_pool import ADAPTERS, LIBRARY_BOTS, TOKEN, bot_command, interpreter
from planes import ROOT
from stage import Stage, under_exec
from waiting import eventually

PACKAGE = "rollcall_discord"


class Crew(Stage):
    def __init__(self, directory: Path, library: str, hosts: int, count: int, guilds: int = 12, **settings: Any) -> None:
        interpreter(library)  # Skips the test before anything starts.
        self.library, self.notes = library, directory / "notes"
        directory.mkdir()
        self.notes.touch()
        fake = {"shards": count, "guilds": guilds, "max_concurrency": count, "token": TOKEN, "route_limit": 100}
        super().__init__(directory, hosts, shard_count=count, fake=fake | {"strict": True}, **settings)

    def start(self, host: int, processes: int = 1, program: str = "", **environment: str) -> None:
        environment = {"DISCORD_TOKEN": TOKEN, "PYTHONPATH": f"{ADAPTERS}:{ROOT}/clients/python",
                       "TOGETHER": str(self.notes)} | environment
        node = self.mesh.nodes[host]
        if self.library == PACKAGE:
            for _ in range(processes):
                self.add_bot(node, LIBRARY_BOTS / "together_parts.py", **environment)
        else:
            self.add_bot(node, prefix=under_exec(f"--processes={processes}", "--instance", self.next_bot_name),
                         command=bot_command(self.library, program=program), **environment)

    def ask(self, name: str, args: Any = None, host: int = -1, **fields: Any) -> dict[str, Any]:
        return requests.post(f"{self.mesh.nodes[host].url}/call", json={"name": name, "args": args} | fields,
                             headers=shards.HEADERS, timeout=30).json()

    def value(self, name: str, args: Any = None, shard: int = 0) -> Any:
        return self.ask(name, args, shard=shard)["results"][0]["value"]

    def wait_all(self, count: int, within: float = 60) -> list[dict[str, Any]]:
        """Until so many processes answer, and exactly one of them leads."""
        def values() -> list[dict[str, Any]]:
            answer = self.ask("who")
            assert answer["complete"], answer
            found = [each["value"] for each in answer["results"]]
            assert [each["leads"] for each in found] == [True] + [False] * (count - 1), found
            return found
        return eventually(f"{count} processes answer", values, within=within, every=0.2)

    def job_log(self) -> list[tuple[float, int, str]]:
        return [(float(at), int(pid), what) for at, pid, what in map(str.split, self.notes.read_text().splitlines())]

    def said(self, word: str) -> list[Any]:
        lines = [line.partition(f"{word} ")[2] for bot in self.bots for line in bot.log.read_text().split("\n")]
        return [json.loads(line) if line[0] == "{" else line for line in lines if line]
