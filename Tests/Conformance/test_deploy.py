"""The files in `deploy` work as shipped: nodes and bots get their commands and variables from them, and nothing else.

Tests/Deploy checks the same files with Kubernetes, Nomad and Compose themselves.
"""

from __future__ import annotations

import re
import subprocess

import kubernetes_validate
import pytest
import yaml

from containers import ContainerNode
from deploy_files import KEDA, KUBERNETES, NOMAD, Compose, Kubernetes, Nomad, manifests
from fakes import PROGRAMS, TOKEN
from planes import ROOT, agent_binary
from sites import Site, check_wrong_group_key, needs_root, patiently
from waiting import eventually

ARGUS_BOT = ROOT / "examples/argus_bot.py"
SHARDED_BOT = ROOT / "examples/sharded_bot.py"


@pytest.fixture
def deploy(own, tmp_path):
    return lambda deployment: own(Site(deployment, tmp_path))


@pytest.mark.parametrize("version", ["1.29", "1.37"])
def test_kubernetes_knows_every_field(version):
    """1.29 is the first version with sidecars."""
    for manifest in yaml.safe_load_all(KUBERNETES.read_text()):
        kubernetes_validate.validate(manifest, version, strict=True)


def test_a_pod_is_ready_only_after_the_whole_wait_of_a_rollout():
    """Kubernetes 1.33 ignores `minReadySeconds` with `Parallel`, so the probe itself has to wait."""
    kubernetes = Kubernetes()
    probe = kubernetes.sidecar["readinessProbe"]
    assert (probe["successThreshold"] - 1) * probe["periodSeconds"] >= kubernetes.ready_seconds


def test_a_pod_has_all_the_memory_that_placement_counts_on():
    [bot] = Kubernetes().objects["StatefulSet"]["spec"]["template"]["spec"]["containers"]
    assert bot["resources"]["requests"]["memory"] == bot["resources"]["limits"]["memory"]


def test_all_files_use_the_image_of_this_version():
    version = subprocess.run([agent_binary(), "--version"], check=True, capture_output=True, text=True).stdout.strip()
    images = {Kubernetes().sidecar["image"], Compose().services["rollcall"]["image"],
              Nomad().tasks["rollcall"]["config"][0]["image"]}
    for language in ("python", "node"):
        images.add(re.findall(r"FROM (\S+) AS rollcall", (ROOT / f"deploy/images/{language}.Dockerfile").read_text())[0])
    assert images == {f"rollcall:{version}"}


def test_the_grace_periods_cover_a_handover_and_a_stop():
    for deployment in (Kubernetes(), Nomad(), Compose()):
        [seconds] = re.findall(r"--stop-timeout=(\d+)s", " ".join(deployment.entrypoint))
        assert deployment.grace_seconds >= 2 * int(seconds) + 10
    assert f'max_kill_timeout = "{Nomad().grace_seconds}s"' in NOMAD.read_text()


def test_nomad_keeps_its_secrets_private_and_does_not_restart_all_nodes_for_a_new_one():
    for template in [it for task in Nomad().tasks.values() for it in task["template"]]:
        assert (template["perms"], template["change_mode"]) == ("0400", "noop")


@pytest.mark.parametrize("language", ["python", "node"])
def test_the_images_prepare_the_volume_that_compose_mounts(language):
    text = (ROOT / f"deploy/images/{language}.Dockerfile").read_text()
    assert re.findall(r"ENV STATE_DIRECTORY=(\S+)", text) == Compose().bot_volumes
    assert re.findall(r"RUN install -d -o (\d+) .*STATE_DIRECTORY", text) == re.findall(r"USER (\d+)", text)


def keda_replicas(kubernetes: Kubernetes, node: ContainerNode) -> int:
    objects = manifests(KEDA.read_text())
    scaled, access = objects["ScaledObject"]["spec"], objects["TriggerAuthentication"]
    [trigger], [token] = scaled["triggers"], access["spec"]["secretTargetRef"]
    assert scaled["scaleTargetRef"]["name"] == kubernetes.objects["StatefulSet"]["metadata"]["name"]
    assert (trigger["authenticationRef"]["name"], token["name"]) == (access["metadata"]["name"], kubernetes.secret_name)
    service, route = trigger["metadata"]["url"].split(f".default.svc:{node.port}")
    assert service == f"http://{kubernetes.objects['Service']['metadata']['name']}"
    answer = node.get(route, token=kubernetes.secrets[token["key"]]).json()
    assert (trigger["metricType"], trigger["metadata"]["targetValue"]) == ("AverageValue", "1")
    assert "fallback" not in scaled  # It would set the number of pods while the value is missing.
    return answer[trigger["metadata"]["valueLocation"]]


def nomad_replicas(nomad: Nomad, node: ContainerNode) -> int:
    query = nomad.group["scaling"][0]["policy"][0]["check"][0]["hosts"]["query"]
    [series] = re.findall(r"^max\(max_over_time\((.*)}\[1h]\)\)$", query)
    [value] = re.findall(rf"^{re.escape(series)}.* (\d+)$", node.get("/metrics").text, re.MULTILINE)
    return int(value)


@needs_root
@pytest.mark.parametrize("platform", [Kubernetes, Nomad, Compose])
def test_the_example_bots_run_with_two_shards_and_a_spare(deploy, new_fake, platform):
    site = deploy(platform(TOKEN))
    first = site.nodes[0]
    discord = site.fake
    assert not site.deployment.is_bot_ready(first.machine)
    bots = {node.name: site.bot(node, SHARDED_BOT, discord) for node in site.nodes}
    site.bot(first, ARGUS_BOT, new_fake(host="0.0.0.0", shards=1), has_entrypoint=False)

    patiently("two bots have a shard", lambda: len(site.holders()) == 2)
    patiently("one of them is connected", discord.live)
    patiently("both note their clusters on a volume",
              lambda: sum(any(site.bot_state(node).glob("clusters-*")) for node in site.nodes) >= 2)
    patiently("the spare is ready", lambda: any(site.deployment.is_bot_ready(node.machine) for node in site.nodes))
    assert first.native("/v1/scale")["wished_replicas"] == 2
    assert {node.status()["without_majority"] for node in site.nodes} == {"witness"}
    if autoscaler := {Kubernetes: keda_replicas, Nomad: nomad_replicas}.get(platform):
        patiently("the autoscaler reads the wished hosts",  # On a busy machine, that is one more.
                  lambda: autoscaler(site.deployment, first) == first.native("/v1/scale")["wished_hosts"] >= len(site.nodes))
    identity = site.deployment.bot_variables(first.machine)["ARGUS_CLUSTER_ID"]
    patiently("the bot with Argus has a number", lambda: identity in first.numbers())
    assert len({site.deployment.bot_variables(node.machine)["ARGUS_CLUSTER_ID"] for node in site.nodes}) == 3

    of_bots = site.deployment.bot_variables(first.machine)["ARGUS_FLEET_TOKEN"]
    assert [first.post("/v1/leave", {}, token=it).status_code for it in (of_bots, first.token)] == [401, 403]

    # Without a lifeline, the shard would be taken for longer than this deadline.
    victim = site.holders()[min(discord.live().values(), key=lambda life: life.begin).shard]
    bots[victim].kill()
    patiently("the spare has the shard", lambda: set(site.holders().values()) == bots.keys() - {victim})


@needs_root
@pytest.mark.long
@pytest.mark.parametrize("platform", [Kubernetes, Nomad, Compose])
def test_new_containers_start_their_clusters_without_a_majority(deploy, platform):
    site = deploy(platform(TOKEN))
    node, program = site.nodes[0], PROGRAMS / "echo_bot.py"
    bot = site.bot(node, program, site.fake)
    eventually("both shards are connected", lambda: len(site.fake.live()) == 2, within=60)
    for process in [*site.nodes, bot]:
        process.kill()
    eventually("the bot is gone", lambda: not site.fake.live())

    node.start()
    site.bot(node, program, site.fake)
    eventually("both shards are connected again", lambda: len(site.fake.live()) == 2, within=60)


@needs_root
def test_the_bots_of_a_pod_are_accepted_at_each_step_of_a_token_change(deploy):
    """The steps of docs/operating/secrets.md.
    A bot that restarts before its pod has the newer secret, and its node the older one."""
    kubernetes = Kubernetes()
    kubernetes.addresses = dict(list(kubernetes.addresses.items())[:1])
    [node] = deploy(kubernetes).nodes
    node.wait_ready()
    old, new = kubernetes.secrets["worker-token"], "new" * 8

    def statuses(secret: str, token: str) -> tuple[int, int]:
        shards = node.get("/status", headers={"Authorization": secret})
        return shards.status_code, node.post("/fleet/heartbeat", {"identity": "a"}, token=token).status_code

    def check_bot() -> None:
        variables = kubernetes.bot_variables(node.machine)
        shards, heartbeat = statuses(variables["SECRET_KEY"], variables["ARGUS_FLEET_TOKEN"])
        # The node has no voters, and does not know the cluster. Only a wrong secret gets 403 or 401.
        assert shards in (200, 503) and heartbeat in (404, 503)

    for step in ({"worker-tokens": f"{new},{old}"}, {"worker-token": new}, {"worker-tokens": new}):
        kubernetes.secrets |= step
        check_bot()
        node.kill()
        node.container = kubernetes.container(node.machine)
        node.start()
        check_bot()
    assert statuses(old, old) == (403, 401)


@needs_root
def test_a_wrong_group_key_stops_a_rollout_at_the_first_pod(deploy):
    """With IPv6 alone, because the test above has IPv4. Tests/Deploy does the same for Nomad."""
    check_wrong_group_key(deploy(Kubernetes(ipv6=True)))
