"""Hosts and containers without a container engine: a network namespace for each host, and a root directory for each node.

A node runs as the user of the image, with the image's variables, and sees its volumes at their real paths. Needs root.
"""

from __future__ import annotations

import ctypes
import os
import re
import secrets
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from networks import Host, ip
from planes import ROOT, Node, agent_binary

USER = 10001
CLONE_NEWNET = 0x40000000


def bracketed(address: str) -> str:
    return f"[{address}]" if ":" in address else address


def image_variables() -> dict[str, str]:
    """The variables that scripts/package gives the image."""
    return dict(re.findall(r"--env (\w+)=(\S+)", (ROOT / "scripts/package").read_text()))


@cache
def libraries() -> list[str]:
    listing = subprocess.run(["ldd", agent_binary()], capture_output=True, text=True).stdout
    return re.findall(r"/\S+", listing)


@contextmanager
def hosts(addresses: dict[str, str], gateway: str) -> Iterator[list[Host]]:
    """Yields hosts with one address each. Meanwhile this thread is their gateway, in a network that reaches nothing else."""
    libc = ctypes.CDLL(None, use_errno=True)
    tag = f"rc{secrets.token_hex(3)}"
    made = [Host(name, address, f"{tag}n{i}") for i, (name, address) in enumerate(addresses.items())]
    mask = "/64 nodad" if ":" in gateway else "/24"
    with open("/proc/thread-self/ns/net") as former:
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            ip("link set lo up")
            ip("link add switch up type bridge mcast_snooping 0")
            ip(f"addr add {gateway}{mask} dev switch")
            for host in made:
                ip(f"netns add {host.space}")
                if ":" not in gateway:
                    # Some container networks have no IPv6 at all, not even ::1.
                    switch_off = "f=/proc/sys/net/ipv6/conf/all/disable_ipv6; [ ! -e $f ] || echo 1 >$f"
                    subprocess.run([*host.prefix, "sh", "-c", switch_off], check=True)
                ip(f"link add {host.space} up master switch type veth peer name eth0 netns {host.space}")
                for line in ("link set lo up", "link set eth0 up", f"addr add {host.address}{mask} dev eth0",
                             f"route add default via {gateway}"):
                    host.ip(line)
            yield made
        finally:
            assert libc.setns(former.fileno(), CLONE_NEWNET) == 0
            for host in made:
                subprocess.run(["ip", "netns", "del", host.space], capture_output=True)


@dataclass
class File:
    text: str
    mode: int
    owner: int = 0
    group: int = 0


@dataclass
class Container:
    """What a deploy file says about a node."""

    variables: dict[str, str] = field(default_factory=dict)
    arguments: list[str] = field(default_factory=lambda: ["run"])
    files: dict[str, File] = field(default_factory=dict)
    volumes: list[str] = field(default_factory=list)


class ContainerNode(Node):
    """A node in a container. Each start is a new container, in which only the volumes are kept."""

    def __init__(self, host: Host, directory: Path, container: Container) -> None:
        super().__init__(host.name, directory / host.name, {})
        self.machine, self.container = host, container
        self.host, self.port = bracketed(host.address), 9190
        self.root = self.directory / "root"
        self.volumes = self.directory / "volumes"

    def create(self) -> None:
        shutil.rmtree(self.root, ignore_errors=True)
        shutil.copytree(ROOT / "packaging/image/etc", self.root / "etc")
        for folder in ["/dev", "/proc", *self.container.volumes]:
            self.inside(folder).mkdir(parents=True, exist_ok=True)
        for path in self.container.volumes:
            if not self.volume(path).exists():
                self.volume(path).mkdir(parents=True)
                os.chown(self.volume(path), USER, USER)
        for path, file in (dict.fromkeys(self.programs(), File("", 0o755)) | self.container.files).items():
            self.inside(path).parent.mkdir(parents=True, exist_ok=True)
            self.inside(path).write_text(file.text)
            self.inside(path).chmod(file.mode)
            os.chown(self.inside(path), file.owner, file.group)

    def inside(self, path: str) -> Path:
        return self.root / path.lstrip("/")

    def volume(self, path: str) -> Path:
        return self.volumes / path.strip("/").replace("/", "-")

    def programs(self) -> dict[str, str]:
        return {"/usr/bin/member-agent": str(agent_binary())} | {path: path for path in libraries()}

    def line(self, arguments: list[str], user: int) -> list[str]:
        mounts = self.programs() | {path: str(self.volume(path)) for path in self.container.volumes}
        table = [f"{source} {self.inside(path)} none bind" for path, source in mounts.items()]
        table += [f"/dev {self.inside('/dev')} none bind", f"/proc {self.inside('/proc')} none rbind"]
        (self.directory / "fstab").write_text("\n".join(table) + "\n")
        variables = image_variables() | self.container.variables
        variables["LD_LIBRARY_PATH"] = ":".join(sorted({os.path.dirname(path) for path in libraries()}))
        start = ["env", "-i", *(f"{name}={value}" for name, value in variables.items()), str(shutil.which("chroot")),
                 f"--userspec={user}:{user}", str(self.root), "member-agent", *arguments]
        script = f"hostname {self.name} && mount --all --fstab fstab && exec {shlex.join(start)}"
        return [*self.machine.prefix, "unshare", "--mount", "--uts", "sh", "-c", script]

    def command(self) -> list[str]:
        return self.line(self.container.arguments, USER)

    def launch(self) -> ContainerNode:
        self.create()
        super().launch()
        return self

    def run(self, arguments: list[str], *, user: int = USER, typed: str = "") -> str:
        """Runs another command in the container, and returns its output."""
        done = subprocess.run(self.line(arguments, user), cwd=self.directory, input=typed, capture_output=True, text=True,
                              timeout=120)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout
