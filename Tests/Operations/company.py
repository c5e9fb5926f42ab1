"""The company of the exercise book: five hosts in network namespaces, each with a node and a bot, and a webhook."""

from __future__ import annotations

from pathlib import Path

import shards
from camera import Camera
from planes import Node
from waiting import eventually, throughout
from watch import Watch, plain
from webhook import Webhook
from world import HOSTS, World

MAX_SECONDS = 16
"""A bot runs on for this long without an accepted beat. A silent bot is missed after three quarters of it."""
BOT_LATE = MAX_SECONDS * 0.75 + 10
"""How many seconds after a bot stopped all nodes say so."""
HOST_LATE = 10.0
"""The same after its host died."""


class Company(World):
    def __init__(self, directory: Path, pictures: Path | None = None) -> None:
        super().__init__(directory, max_seconds=MAX_SECONDS, lease_grace=2)
        self.camera = self.own(Camera(pictures)) if pictures else None
        self.webhook = self.own(Webhook())
        self.watch = Watch(self.mesh.nodes, self.fake.events, HOSTS)
        self.cleanup.callback(self.watch.stop)
        # Secrets are in files, so that they can be changed while all runs.
        self.token = self.secret("token", self.mesh.settings.pop("token"))
        self.shard_secret = self.secret("shard-secret", self.mesh.settings.pop("shard_secret"))

    def settings(self, host: int) -> dict:
        return super().settings(host) | {
            "webhook_url": f"http://{self.mesh.us(host)}:{self.webhook.port}/", "profile": "lan",
            "token_file": self.token, "shard_secret_file": self.shard_secret}

    def build(self) -> Company:
        super().build()
        for bot in self.bots[:HOSTS]:
            bot.start()
        self.wait_all_live(within=60)
        self.wait_well()
        self.watch.start()
        return self

    # What the nodes say

    def headline(self, node: Node) -> str:
        return plain(node.native("/v1/overview")["headline"])

    def problems(self, node: Node) -> dict[str, dict]:
        """The problems that a node lists, by their text."""
        return {plain(it["what"]): it for it in node.native("/v1/overview")["problems"] if it["severity"] != "notice"}

    def doctor(self, node: Node) -> tuple[int, str]:
        """The exit code and the text of `doctor` on this host."""
        said = shards.operate(node, "doctor")
        return said.returncode, " ".join(said.stdout.split())

    def wait_well(self, within: float = 60.0) -> None:
        """Waits until all nodes say that the bots run and nothing is wrong."""
        def well() -> bool:
            for node in self.mesh.nodes:
                assert " up: all" in self.headline(node), self.headline(node)
                assert self.problems(node) == {}, list(self.problems(node))
            return True
        eventually("all nodes say that all is well", well, within=within, every=0.5)

    def wait_problem(self, text: str, within: float, nodes: list[Node] | None = None) -> None:
        """Waits until all running nodes list this problem, and `doctor` and the metrics have it."""
        def listed(node: Node) -> dict:
            found = self.problems(node)
            assert any(text in it for it in found), list(found)
            return next(found[it] for it in found if text in it)
        nodes = nodes or [node for node in self.mesh.nodes if node.is_running]
        for node in nodes:
            eventually(f"{node.name} says: {text}", lambda node=node: listed(node), within=within, every=0.5)
        kind = listed(nodes[0])["kind"]
        assert f'rollcall_problem{{kind="{kind}"' in nodes[0].get("/metrics").text
        code, said = self.doctor(nodes[0])
        assert code == 1 and text in said, said
        if self.camera:
            self.camera.take(nodes[0], text)

    def reload(self) -> None:
        """Has all nodes read their files again, one after the other."""
        def reloads(node: Node) -> int:
            return node.log.read_text().count("read the settings again")

        for node in self.mesh.nodes:
            before = reloads(node)
            node.reload()
            eventually(f"{node.name} has read them", lambda node=node, before=before: reloads(node) > before)

    def revive(self, *hosts: int) -> None:
        """Starts the nodes and the bots of dead hosts, and waits until all is well."""
        for i in hosts:
            self.mesh.nodes[i].start()
            self.bots[i].start()
        self.wait_all_live(within=120)
        self.wait_well(within=120)

    def stays_silent(self, seconds: float) -> None:
        """Checks that the webhook is told nothing."""
        before = len(self.webhook.notices)
        throughout("nothing is told", lambda: self.webhook.notices[before:] == [], seconds=seconds)
