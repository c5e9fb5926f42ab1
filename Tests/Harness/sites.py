"""Runs the nodes and bots of a deploy file in network namespaces."""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path

import pytest

import first_process
from containers import ContainerNode, hosts
from deploy_files import Deployment, Kubernetes, Nomad
from fakes import BotProcess, Fake
from networks import available
from planes import ROOT, agent_binary, clean_environment
from stage import Stage
from waiting import eventually, throughout

needs_root = pytest.mark.skipif(not available(), reason="needs root and network namespaces")


class Site(Stage):
    """The hosts of a deploy file, with their nodes running."""

    def __init__(self, deployment: Deployment, directory: Path) -> None:
        self.deployment = deployment
        with ExitStack() as cleanup:
            # This moves the test into the hosts' network, where the fake Discord has to run too.
            machines = cleanup.enter_context(hosts(deployment.addresses, deployment.gateway))
            super().__init__(directory, 0, fake={"host": "0.0.0.0", "shards": 2})
            cleanup.enter_context(self.cleanup)
            self.nodes = deployment.nodes(machines, directory)
            self.mesh.nodes = list(self.nodes)
            for node in self.nodes:
                node.settings["token"] = deployment.read_token
                node.launch()
            self.cleanup = cleanup.pop_all()

    def bot(self, node: ContainerNode, program: Path, discord: Fake, *, has_entrypoint: bool = True) -> BotProcess:
        name, *words = self.deployment.entrypoint
        assert name == "member-agent"
        entrypoint = [*first_process.PREFIX, str(agent_binary()), *words] if has_entrypoint else []
        url = discord.seen_from(self.deployment.gateway)
        bot = self.new_bot(node, program, name=f"{program.stem}-{node.name}",
                           prefix=[*node.machine.prefix, "env", f"--chdir={node.directory}", *entrypoint])
        bot.environment = clean_environment({"FAKE_DISCORD": url, "DISCORD_TOKEN": "", "no_proxy": "*",
                                             "ROLLCALL_DISCORD_URL": f"{url}/api/v10",
                                             "PYTHONPATH": str(ROOT / "clients/adapters")})
        bot.environment.pop("CLUSTER_ID", None)
        bot.environment |= self.deployment.bot_variables(node.machine)
        bot.environment["STATE_DIRECTORY"] = str(self.bot_state(node))
        return bot.start()

    def bot_state(self, node: ContainerNode) -> Path:
        """Where the state directory of the bot's container is on this machine."""
        state = Path(self.deployment.bot_variables(node.machine)["STATE_DIRECTORY"])
        [volume] = filter(state.is_relative_to, self.deployment.bot_volumes)
        return node.volume(volume) / state.relative_to(volume)

    def holders(self) -> dict[int, str]:
        """For each shard that has a bot, the node of that bot."""
        [pool] = self.nodes[0].native("/v1/shards")["applications"]
        shards = [dict(zip(pool["columns"], row, strict=True)) for row in pool["rows"]]
        return {it["shard_id"]: it["holder"] for it in shards if it["state"] == "held"}


def patiently(thing: str, probe):
    """Polls slowly enough for the nodes' limit on reads, which these tests leave as it is."""
    return eventually(thing, probe, within=15, every=0.5)


def check_wrong_group_key(site: Site) -> None:
    deployment = site.deployment
    assert isinstance(deployment, Kubernetes | Nomad)
    port, path = deployment.readiness
    assert deployment.ready_seconds == 15

    def probe(node: ContainerNode) -> int:
        return node.session.get(f"http://{node.host}:{port}{path}", timeout=10).status_code

    eventually("all nodes are ready", lambda: all(probe(node) == 200 for node in site.nodes))
    patiently("all nodes vote", lambda: all(
        [voter["state"] for voter in node.status()["margin"]["voters"]] == ["voting"] * 3 for node in site.nodes))

    # The first node of ROLLCALL_JOIN is the one that could found a mesh of its own.
    node = site.nodes[0]
    right = node.container
    deployment.replace_group_key()
    node.container = deployment.container(node.machine)

    def restart() -> None:
        assert node.terminate(within=30)[0] == 0
        node.start()

    def is_stopped() -> bool:
        return [probe(it) for it in site.nodes] == [503, 200, 200]

    def check_stopped(thing: str, seconds: float) -> None:
        # A node is ready while only its own name is resolved. Both files ask for 15 s of that, which is past this deadline.
        eventually(thing, is_stopped, within=3)
        throughout(thing, is_stopped, seconds=seconds)

    restart()
    check_stopped("with its state, only this node is not ready", seconds=1)

    node.volumes, kept = node.directory / "empty", node.volumes
    restart()
    # A founder would have chosen itself after 3 s.
    check_stopped("without state, only this node is not ready", seconds=4)
    assert node.status()["voters"] == []

    node.container, node.volumes = right, kept
    restart()
    eventually("with the right key it is ready again", lambda: probe(node) == 200)
