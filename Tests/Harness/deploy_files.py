"""Reads the files in `deploy` as Kubernetes, Nomad and Compose do. It adds only the secrets that they ask for."""

from __future__ import annotations

import json
import re
import secrets
import shlex
import subprocess
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import hcl2
import yaml

from containers import USER, Container, ContainerNode, File
from mesh import keygen
from networks import Host
from planes import ROOT

KUBERNETES = ROOT / "deploy/kubernetes/rollcall.yaml"
KEDA = ROOT / "deploy/kubernetes/keda.yaml"
NOMAD = ROOT / "deploy/nomad/rollcall.nomad.hcl"
COMPOSE = ROOT / "deploy/compose/compose.yaml"


def manifests(text: str) -> dict[str, dict]:
    """The objects of a file by kind."""
    return {it["kind"]: it for it in yaml.safe_load_all(text)}


def for_ipv6(text: str) -> str:
    """A file with the changes that its comments ask for."""
    return re.sub(r"10\.0\.0\.(\d):", r"[fd00::\1]:", text).replace("10.0.0.", "fd00::")


def header_commands(path: Path) -> list[list[str]]:
    """The commands in the comment at the top of a file, without the line that sets shell variables."""
    lines = re.findall(r"^#   (?![A-Z]+=)(.*)", path.read_text(), re.MULTILINE)
    return [shlex.split(line, comments=True) for line in "\n".join(lines).replace("\\\n", "").splitlines()]


def header_secrets(path: Path, discord_token: str) -> dict[str, str]:
    """The secrets that the first command of the header stores."""
    values = {"$DISCORD_TOKEN": discord_token, "$(member-agent keygen)": keygen(),
              "$(openssl rand -hex 24)": secrets.token_hex(24)}
    values |= {f"${name}": secrets.token_hex(24) for name in re.findall(r"\b([A-Z]+)=\$\(openssl", path.read_text())}
    pairs = [word.removeprefix("--from-literal=").split("=") for word in header_commands(path)[0] if "=" in word]
    return {name: values[value] for name, value in pairs}


def answers(host: Host, port: int, path: str) -> bool:
    with closing(HTTPConnection(host.address, port, timeout=10)) as connection, suppress(ConnectionError):
        connection.request("GET", path)
        return connection.getresponse().status == 200
    return False


class Deployment:
    """A deploy file, for the hosts in `addresses`."""

    addresses: dict[str, str]
    gateway = "10.0.0.254"
    entrypoint: list[str]
    """The command of the bot's container, up to its program."""
    grace_seconds: int
    bot_volumes: list[str]
    """The writable directories that outlast the bot's container."""

    def nodes(self, hosts: list[Host], directory: Path) -> list[ContainerNode]:
        """Prepares a node for each host."""
        return [ContainerNode(host, directory, self.container(host)) for host in hosts]

    def container(self, host: Host) -> Container:
        raise NotImplementedError

    def bot_variables(self, host: Host) -> dict[str, str]:
        raise NotImplementedError

    def is_bot_ready(self, host: Host) -> bool:
        """Runs the probe of the bot's container."""
        raise NotImplementedError

    @property
    def read_token(self) -> str:
        """The token for browsers."""
        raise NotImplementedError


class Kubernetes(Deployment):
    def __init__(self, discord_token: str = "", *, ipv6: bool = False) -> None:
        text = KUBERNETES.read_text()
        self.objects = manifests(for_ipv6(text) if ipv6 else text)
        self.spec = self.objects["StatefulSet"]["spec"]
        self.pod = self.spec["template"]["spec"]
        [self.sidecar], [self.bot] = self.pod["initContainers"], self.pod["containers"]
        self.ready_seconds = self.spec["minReadySeconds"]
        self.secret_name = header_commands(KUBERNETES)[0][4]
        self.secrets = header_secrets(KUBERNETES, discord_token)
        name, net = self.objects["StatefulSet"]["metadata"]["name"], "fd00::" if ipv6 else "10.0.0."
        self.addresses = {f"{name}-{i}": f"{net}{i + 1}" for i in range(self.spec["replicas"])}
        self.gateway = f"{net}254"
        self.entrypoint, self.grace_seconds = self.bot["command"], self.pod["terminationGracePeriodSeconds"]
        claims = [it["metadata"]["name"] for it in self.spec["volumeClaimTemplates"]]
        self.bot_volumes = [it["mountPath"] for it in self.bot["volumeMounts"]
                            if it["name"] in claims and not it.get("readOnly")]

    def is_bot_ready(self, host: Host) -> bool:
        probe = self.bot["readinessProbe"]["httpGet"]
        return answers(host, {it["name"]: it["containerPort"] for it in self.bot["ports"]}[probe["port"]], probe["path"])

    @property
    def readiness(self) -> tuple[int, str]:
        """The port and the path that a rollout waits for."""
        probe = self.sidecar["readinessProbe"]["httpGet"]
        return {it["name"]: it["containerPort"] for it in self.sidecar["ports"]}[probe["port"]], probe["path"]

    @property
    def read_token(self) -> str:
        return self.secrets["read-token"]

    def replace_group_key(self) -> None:
        self.secrets["group-key"] = keygen()

    def variables(self, container: dict, host: Host) -> dict[str, str]:
        def value(entry: dict) -> str:
            match entry:
                case {"value": str(text)}:
                    return text
                case {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}:
                    return host.name
                case {"valueFrom": {"secretKeyRef": {"name": self.secret_name, "key": key}}}:
                    return self.secrets[key]
            raise AssertionError(f"cannot resolve {entry}")
        return {it["name"]: value(it) for it in container["env"]}

    def container(self, host: Host) -> Container:
        # DNS has pods that are not ready only because the service says so.
        service = self.objects["Service"]
        assert service["spec"]["publishNotReadyAddresses"] and service["metadata"]["name"] == self.spec["serviceName"]
        names = "".join(f"{address} {name}.{self.spec['serviceName']}\n" for name, address in self.addresses.items())
        mounts = {it["name"]: it["mountPath"] for it in self.sidecar["volumeMounts"]}
        files = {"/etc/hosts": File(names, 0o644)}
        for volume in self.pod["volumes"]:
            secret = volume["secret"]
            assert secret["secretName"] == self.secret_name
            for item in secret["items"]:
                files[f"{mounts[volume['name']]}/{item['path']}"] = File(
                    self.secrets[item["key"]], secret["defaultMode"], group=self.pod["securityContext"]["fsGroup"])
        assert self.sidecar["securityContext"]["runAsUser"] == USER
        return Container(self.variables(self.sidecar, host), self.sidecar.get("args", ["run"]), files,
                         [mounts[it["metadata"]["name"]] for it in self.spec["volumeClaimTemplates"]])

    def bot_variables(self, host: Host) -> dict[str, str]:
        return self.variables(self.bot, host)


def plain(value: Any) -> Any:
    """The output of `hcl2` without its notes, and without the quotes that it leaves around strings."""
    match value:
        case dict():
            return {plain(key): plain(it) for key, it in value.items() if not key.startswith("__")}
        case list():
            return [plain(it) for it in value]
        case str() if value.startswith('"<<-'):
            return "".join(f"{line.strip()}\n" for line in value.splitlines()[1:-1])
        case str() if value.startswith('"'):
            return json.loads(value)
    return value


def labelled(blocks: list[dict]) -> dict[str, dict]:
    return {label: body for block in blocks for label, body in block.items()}


class Nomad(Deployment):
    def __init__(self, discord_token: str = "", *, ipv6: bool = False) -> None:
        text = NOMAD.read_text()
        if ipv6:
            text, self.gateway = for_ipv6(text), "fd00::254"
        [job] = labelled(plain(hcl2.loads(text))["job"]).values()
        [self.group] = labelled(job["group"]).values()
        self.tasks = labelled(self.group["task"])
        self.ready_seconds = int(self.group["update"][0]["min_healthy_time"].removesuffix("s"))
        self.secret_path = header_commands(NOMAD)[0][3]
        self.secrets = header_secrets(NOMAD, discord_token)
        [clients] = [it["value"].split(",") for it in self.group["constraint"] if "value" in it]
        self.addresses = {f"client-{i}": clients[i] for i in range(self.group["count"])}
        self.entrypoint = self.tasks["bot"]["config"][0]["entrypoint"]
        self.grace_seconds = int(self.tasks["bot"]["kill_timeout"].removesuffix("s"))
        self.bot_volumes = ["/alloc/data"] if self.group["ephemeral_disk"][0]["sticky"] else []

    def is_bot_ready(self, host: Host) -> bool:
        return answers(host, *self.check("bot"))

    @property
    def readiness(self) -> tuple[int, str]:
        """The port and the path that a deployment waits for."""
        return self.check("rollcall")

    def check(self, name: str) -> tuple[int, str]:
        assert self.group["update"][0]["health_check"] == "checks"
        [service] = [it for it in self.group["service"] if it["name"] == name]
        return labelled(self.group["network"][0]["port"])[service["port"]]["static"], service["check"][0]["path"]

    @property
    def read_token(self) -> str:
        return self.secrets["read_tokens"]

    def replace_group_key(self) -> None:
        self.secrets["group_key"] = keygen()

    def render(self, template: dict) -> str:
        pattern = r'{{ with nomadVar "' + self.secret_path + r'" }}{{ \.(\w+) }}{{ end }}'
        text = re.sub(pattern, lambda found: self.secrets[found[1]], template["data"])
        assert "{{" not in text
        return text

    def variables(self, task: dict, host: Host) -> dict[str, str]:
        known = {"node.unique.name": host.name, "node.datacenter": "dc1", "NOMAD_ALLOC_DIR": "/alloc",
                 "NOMAD_SECRETS_DIR": "/secrets", "NOMAD_ALLOC_INDEX": str(list(self.addresses).index(host.name))}
        variables = {name: re.sub(r"\${(.*?)}", lambda found: known[found[1]], it) for name, it in task["env"][0].items()}
        lines = [line for it in task["template"] if it.get("env") for line in self.render(it).splitlines()]
        return variables | dict(line.split("=", 1) for line in lines)

    def container(self, host: Host) -> Container:
        task = self.tasks["rollcall"]
        files = {f"/{it['destination']}": File(self.render(it), int(it.get("perms", "644"), 8), it.get("uid", 0),
                                               it.get("gid", 0)) for it in task["template"]}
        return Container(self.variables(task, host), task["config"][0].get("args", ["run"]), files, ["/alloc/data"])

    def bot_variables(self, host: Host) -> dict[str, str]:
        return self.variables(self.tasks["bot"], host)


class Compose(Deployment):
    addresses = {f"host-{i}": f"10.0.0.{i + 1}" for i in range(3)}

    def __init__(self, discord_token: str = "") -> None:
        self.services = yaml.safe_load(COMPOSE.read_text())["services"]
        self.discord_token = discord_token
        self.dotenv: dict[str, dict[str, str]] = {}
        self.printed = ""
        self.entrypoint = self.services["bot"]["entrypoint"]
        self.grace_seconds = int(self.services["bot"]["stop_grace_period"].removesuffix("s"))
        self.bot_volumes = [it.split(":", 1)[1] for it in self.services["bot"]["volumes"]]

    def is_bot_ready(self, host: Host) -> bool:
        form, *command = self.services["bot"]["healthcheck"]["test"]
        assert form == "CMD"
        return subprocess.run([*host.prefix, *command], capture_output=True, timeout=10).returncode == 0

    @property
    def read_token(self) -> str:
        return re.findall(r"/\?token=(\S+)", self.printed)[0]

    def nodes(self, hosts: list[Host], directory: Path) -> list[ContainerNode]:
        """Runs the commands of the header on each host."""
        [[_, line, target], first, other, _] = header_commands(COMPOSE)
        assert target == ">>.env"
        nodes, code = super().nodes(hosts, directory), ""
        for node in nodes:
            command = other if code else first
            assert command[:7] == "docker compose run --rm --user root rollcall".split()
            node.create()
            self.printed = output = node.run(command[7:], user=0, typed=code)
            code = code or re.findall(r"secrets of the mesh:\s+(\S+\n)", output)[0]
            lines = [line.replace("$(hostname)", node.name), *re.findall(r"ARGUS_FLEET_TOKEN=\S+", output),
                     f"DISCORD_TOKEN={self.discord_token}"]
            self.dotenv[node.name] = dict(it.split("=", 1) for it in lines)
        return nodes

    def container(self, host: Host) -> Container:
        service = self.services["rollcall"]
        return Container(service.get("environment", {}), shlex.split(service["command"]),
                         volumes=[it.split(":")[1] for it in service["volumes"]])

    def bot_variables(self, host: Host) -> dict[str, str]:
        return {name: re.sub(r"\${(\w+).*?}", lambda found: self.dotenv[host.name][found[1]], value)
                for name, value in self.services["bot"]["environment"].items()}
