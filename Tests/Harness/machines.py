"""Hosts that run one bot, with fixed shards or under Rollcall as the packages set it up. Needs root.

Each host has its own network namespace, name and boot id. A cut separates it from the other hosts, but not from Discord.
Each shard has one guild, with the same number, and by default its own identify bucket.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess
import time
import uuid
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import planes
from fakes import PROGRAMS, TOKEN, BotProcess
from networks import CutMesh
from planes import ROOT, Node, agent_binary, clean_environment
from shards import SECRET
from stage import Stage, under_exec
from waiting import eventually

RATE = 2
"""Messages a second in each guild."""
UNIT = ROOT / "packaging" / "systemd" / "rollcall-bot@.service"
RESTARTING = ["sh", "-c", 'while true; do "$@"; sleep 5; done', "-"]
"""The unit's Restart=always and RestartSec=5."""


@dataclass
class Message:
    """Or a slash command, whose answers include those that have lost the race."""

    shard: int
    sent_at: float
    answers: list[tuple[Machine, float]] = field(default_factory=list)
    """The host and the time of each, in order."""


class Machine:
    def __init__(self, stage: Machines, number: int) -> None:
        self._stage, self._number, self._host = stage, number, stage.mesh.hosts[number]
        self.name = f"host-{number}"
        self.node: Node = stage.mesh.nodes[number]
        self.node.bind, self.node.profile = "0.0.0.0", "lan"
        self._boot_id = self.node.directory / "boot_id"
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        self.node.prefix += [
            "unshare", "--uts", "--mount", "sh", "-ec",
            'hostname "$1"; mount --bind "$2" /proc/sys/kernel/random/boot_id; shift 2; exec "$@"',
            "-", self.name, str(self._boot_id)]
        self.bot = self._new_bot()
        self.use_adapters(ROOT)

    def _new_bot(self) -> BotProcess:
        stage = self._stage
        discord = stage.fake.seen_from(stage.mesh.us(self._number))
        if stage.is_fixed:
            shards = [self._number * stage.shards + each for each in range(stage.shards)]
            runner, variables = [], {"SHARDS": json.dumps(shards), "SHARD_COUNT": str(stage.shard_count)}
        else:
            runner = under_exec(*re.findall(r'"BOT_OPTIONS=(.*)"', UNIT.read_text())[0].split(), f"--shards={stage.shards}")
            variables = {"SECRET_KEY": SECRET}
        command = ["node", str(PROGRAMS / "compared_bot.js")] if stage.library == "discord.js" else []
        return stage.new_bot(None, PROGRAMS / "compared_bot.py", name=self.name, command=command, discord=discord,
                             prefix=[*self.node.prefix, *RESTARTING, *runner], LOGIN=TOKEN, no_proxy="*",
                             START_SECONDS=str(stage.start_seconds_file), **variables)

    def use_adapters(self, checkout: Path) -> None:
        self.bot.environment |= {"CLIENTS": f"{checkout}/clients", "PYTHONPATH": f"{checkout}/clients/adapters"}

    def start_node(self) -> None:
        if not self._stage.is_fixed:
            self.node.launch()

    def stop_node(self) -> None:
        if not self._stage.is_fixed:
            self.node.terminate(within=60)

    def start_bot(self) -> None:
        self.bot.environment["ROLLCALL_URL"] = f"{self.node.scheme}://127.0.0.1:{self.node.port}"
        self.bot.start()

    def crash_program(self) -> None:
        started, running = re.findall(r"Process (\d+) has started", self.bot.log.read_text()), self._pids()
        os.kill([pid for pid in map(int, started) if pid in running][-1], signal.SIGKILL)

    def cut(self) -> None:
        self._stage.mesh.cut(self._number)

    def heal(self) -> None:
        self._stage.mesh.heal(self._number)

    def power_off(self) -> None:
        """No packet leaves the host any more, and none of its processes sees another one end."""
        self._set_links("down")
        self._signal_processes(signal.SIGSTOP)
        eventually(f"{self.name} has no processes", lambda: not self._signal_processes(signal.SIGKILL))
        for process in filter(None, (self.node.process, self.bot.process)):
            process.wait(30)
        self.node.session.close()

    def power_on(self) -> None:
        self._boot_id.write_text(f"{uuid.uuid4()}\n")
        self._set_links("up")
        self.start_node()
        self.start_bot()

    def doctor(self) -> str:
        """Its output, as one line."""
        done = subprocess.run([*self.node.prefix, agent_binary(), "doctor", "--state-dir", self.node.state_dir],
                              capture_output=True, text=True, timeout=120, env=clean_environment())
        return " ".join((done.stdout + done.stderr).split())

    def wait_doctor(self, text: str) -> str:
        def check() -> str:
            said = self.doctor()
            assert text in said, said
            return said
        return eventually(f"doctor says {text!r} on {self.name}", check, within=30, every=1)

    def _set_links(self, state: str) -> None:
        for device in ("gossip", "http"):
            self._host.ip(f"link set {device} {state}")

    def _pids(self) -> list[int]:
        return [int(pid) for pid in subprocess.check_output(["ip", "netns", "pids", self._host.space]).split()]

    def _signal_processes(self, number: int) -> bool:
        """Returns whether the host had any. `exec` puts its programs into process groups of their own."""
        pids = self._pids()
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return bool(pids)


class Machines(Stage):
    """Has a process with so many `shards` for each host. `settings` are further flags of the nodes. Call `start` next."""

    def __init__(self, directory: Path, hosts: int, *, is_fixed: bool = False, shards: int = 1, library: str = "discord.py",
                 buckets: int | None = None, **settings: Any) -> None:
        self.is_fixed, self.shards, self.shard_count, self.library = is_fixed, shards, hosts * shards, library
        buckets = buckets or self.shard_count
        self._patience = 40 + 3 * max(shards, self.shard_count // buckets)
        fake = {"shards": self.shard_count, "guilds": self.shard_count, "max_concurrency": buckets}
        # The limit of a channel would prolong an outage, while a bot answers the messages that it has held.
        super().__init__(directory, nodes=0, mesh=CutMesh, fake=fake | {"host": "0.0.0.0", "route_limit": 1000})
        self.mesh.settings = {
            "token": planes.TOKEN, "shard_secret": SECRET, "read_limit": 0, "bootstrap_expect": hosts,
            "max_shards": self.shard_count, "max_concurrency": buckets,
            "without_majority": "witness", "failover": "fast"} | settings
        self.start_seconds_file = directory / "start-seconds"
        try:
            self.start_seconds_file.write_text("0")
            self.mesh.wire(hosts)
            self.hosts = [Machine(self, number) for number in range(hosts)]
        except BaseException:
            self.close()
            raise
        for host in self.hosts:
            self.cleanup.callback(host.power_off)

    def start(self, kind: str = "message", rate: float = RATE) -> Machines:
        """Returns when users write in all guilds, and each host answers on its share of them."""
        for host in self.hosts:
            host.start_node()
        if not self.is_fixed:
            eventually("the mesh can give out shards", self._has_mesh, within=40, every=0.25)
        for host in self.hosts:
            host.start_bot()
        self.wait_pool(self.shard_count, within=self._patience)
        self.fake.control("talk", rate=rate * self.shard_count, kind=kind)
        eventually("each host has shards", lambda: set(self.wait_answers().values()) == set(self.hosts), within=60)
        return self

    def _has_mesh(self) -> bool:
        count = len(self.hosts)
        return all(list(node.members().values()) == ["alive"] * count
                   and len(node.status()["voters"]) >= (3 if count >= 3 else 1)
                   and node.native("/v1/shards")["applications"][0]["coordinator"]
                   for node in self.mesh.nodes if node.bind == "0.0.0.0")

    def messages(self, since: float) -> list[Message]:
        """The messages that users have sent since then, by the fake's log."""
        hosts, messages = {host.node.host: host for host in self.hosts}, {}
        for event in self.fake.events(since):
            if event["event"] in ("message", "interaction"):
                messages[event["id"]] = Message(event["guild"], event["at"])
            elif event["event"] in ("reply", "acknowledged", "acknowledged_again") and (
                    message := messages.get(int(event.get("content") or event["id"]))):
                message.answers.append((hosts[event["remote"]], event["at"]))
        return list(messages.values())

    def wait_answers(self, after: float = 0) -> dict[int, Machine]:
        """Waits until each shard answers a message that is sent at least `after` seconds from now. Returns their hosts."""
        since = time.monotonic() + after
        time.sleep(after)

        def hosts() -> dict[int, Machine]:
            found = {message.shard: message.answers[0][0] for message in self.messages(since) if message.answers}
            assert len(found) == self.shard_count, f"only {sorted(found)} do"
            return found
        return eventually("all shards answer", hosts, within=self._patience, every=0.5)
