"""Runs the commands of docs/start/tutorial.md on three hosts with the Debian package, and compares what they print."""

from __future__ import annotations

import copy
import json
import re
import shutil
import subprocess
import sys
import time

import pytest

import judge
from debian import Debian, get, run
from fakes import TOKEN, Fake
from planes import ROOT
from waiting import eventually

GUIDE = (ROOT / "docs/start/tutorial.md").read_text()
BLOCKS = {kind: re.findall(rf"```{kind}\n(.*?)```", GUIDE, re.DOTALL) for kind in ("sh", "text", "python")}
NETWORK, BRIDGE, SHARDS = "10.215.0", "rollcall-start", 3
TOWARDS_FAKE = """
import discord, yarl
discord.http.Route.BASE = "{url}/api/v10"
discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL("{url}/gateway-socket").with_scheme("ws")
"""


class TutorialDebian(Debian):
    """It boots with a link to the others, and its user `bot` types the commands."""

    number: int
    fake: str

    def boot(self) -> None:
        super().boot()
        eventually("systemd runs", lambda: self.run("systemctl", "list-jobs", "--quiet") is not None, within=60)
        link = f"rc-start{self.number}"
        eventually("its former link is gone", lambda: run("ip", "link", "show", link, check=False).returncode, within=30)
        run("ip", "link", "add", link, "master", BRIDGE, "up", "type", "veth", "peer", "eth0", "netns", self.init)
        for words in (f"address add {NETWORK}.{self.number}/24 dev eth0", "link set eth0 up"):
            run("nsenter", "--net", f"--target={self.init}", "ip", *words.split())

    def shell(self, commands: str) -> list[str]:
        commands = re.sub(r"10\.0\.0\.\d", f"{NETWORK}.{self.number}", commands).replace("your-token", TOKEN)
        return ["nsenter", f"--target={self.init}", "--all", "--root", "--wd", "runuser", "--login", "bot", "-c",
                f"set -e; export ROLLCALL_DISCORD_URL={self.fake}/api/v10\n{commands}"]

    def type(self, commands: str, **options) -> str:
        return run(*self.shell(commands), **options).stdout

    def numbers(self) -> dict[str, str]:
        token = self.root / "etc/rollcall/read.token"
        secret = token.read_text().strip() if token.exists() else ""
        view = json.loads(get(self.init, "/api/fleet/view", token=secret))
        return {it["identity"]: f"{fleet['name']} #{it['number']}" for fleet in view["fleets"] for it in fleet["clusters"]}


@pytest.fixture
def fake(tmp_path):
    run("ip", "link", "add", BRIDGE, "up", "type", "bridge")
    run("ip", "address", "add", f"{NETWORK}.254/24", "dev", BRIDGE)
    made = Fake(tmp_path / "discord", host="0.0.0.0", shards=SHARDS, max_concurrency=1)
    yield made
    made.close()
    run("ip", "link", "delete", BRIDGE)


@pytest.fixture
def hosts(tmp_path, package, fake):
    first, url = TutorialDebian(tmp_path / "one"), fake.seen_from(f"{NETWORK}.254")
    shutil.copy(package(".deb"), first.root / "rollcall.deb")
    first.prepare("apt-get", "install", "--yes", "--no-install-recommends", "/rollcall.deb",
                  "python3-venv", "sudo", "procps")
    first.prepare("useradd", "--create-home", "--shell", "/bin/bash", "bot")
    (first.root / "etc/sudoers.d/bot").write_text("bot ALL=(ALL) NOPASSWD: ALL\nDefaults !fqdn\n")
    # Only this machine knows how to reach its package index.
    run(sys.executable, "-m", "pip", "download", "--quiet", "--python-version=3.11", "--only-binary=:all:",
        f"--dest={first.root}/wheels", "discord.py", "hatchling")
    first.prepare("runuser", "--login", "bot", "-c",
                  f"set -e; export PIP_NO_INDEX=1 PIP_FIND_LINKS=/wheels\n{BLOCKS['sh'][0]}")
    (first.root / "home/bot/bot/bot.py").write_text(BLOCKS["python"][0])
    [packages] = first.root.glob("home/bot/bot/venv/lib/*/site-packages")
    (packages / "towards_fake.py").write_text(TOWARDS_FAKE.format(url=url))
    (packages / "towards_fake.pth").write_text("import towards_fake\n")
    made = []
    for number, name in enumerate(("one", "two", "three"), 1):
        debian = copy.copy(first)
        if number > 1:
            debian.root = tmp_path / name
            run("cp", "--archive", first.root, debian.root)
        (debian.root / "etc/hostname").write_text(f"{name}\n")
        debian.number, debian.fake = number, url
        made.append(debian)
    for host in made:
        host.boot()
    yield made
    for host in made:
        print(host.run("journalctl", "--lines=25", "--unit=rollcall*", check=False))
        host.shut()


def has(said: str, expected: str) -> bool:
    """Three dots in the guide stand for any text."""
    for line in expected.splitlines():
        pattern = ".*".join(r"\s+".join(map(re.escape, part.split())) for part in line.split("..."))
        assert re.search(pattern, said), f"{line!r} is not in:\n{said}"
    return True


def test_the_guide_is_short():
    assert len(GUIDE.split()) < 900


def test_the_guide_leads_from_one_command_to_three_hosts(hosts, fake, tmp_path):
    _, start, view, kill, variables, switch, join, spread = BLOCKS["sh"]
    init, service = switch.splitlines()
    started, viewed, killed, moved, healthy = BLOCKS["text"]
    first, log = hosts[0], tmp_path / "start.log"

    def wait_for_all(within: float) -> None:
        eventually("all shards run", lambda: len(fake.live()) == SHARDS, within=within, every=0.5)

    with log.open("w") as output:
        terminal = subprocess.Popen(first.shell(start), stdout=output, stderr=output)
    eventually("it has started", lambda: has(log.read_text(), started), within=90)
    eventually("the view has it", lambda: has(first.type(view), viewed))
    numbers = first.numbers()
    first.type(kill)
    eventually("it is back", lambda: has(log.read_text(), killed) and log.read_text().count(" is connected") > SHARDS)

    first.type(variables)
    assert "still runs" in run(*first.shell(init), check=False).stderr
    first.type("pkill -INT --exact member-agent")
    assert terminal.wait(30) == 0
    said = first.type(init)
    has(said, moved)
    assert service in said and "argus-dpy" not in said and "problem" not in said
    assert "`init` has set up a node" in run(*first.shell(start), check=False).stderr
    first.type(service)
    wait_for_all(within=90)
    assert first.numbers() == numbers

    [code] = re.findall(r"^  (\S{100,})$", said, re.MULTILINE)
    for host in hosts[1:]:
        host.type(join, input=code)
        host.type(variables + service)
    for host in hosts:
        settings = json.loads((host.root / "etc/rollcall/rollcall.json").read_text())
        assert (settings["failover"], settings["without_majority"]) == ("fast", "witness")
    eventually("all three vote", lambda: "all 3 voters vote" in first.type("sudo member-agent status"), within=60, every=1)
    assert judge.overlap_ms(fake.events()) == 0
    has(hosts[2].type(spread), healthy)
    # A standby has a session beside that of the former bot. No other sessions may overlap.
    eventually("the former bots have left", lambda: len(fake.control("sessions")) == SHARDS)
    standbys = sorted(second.connection for _, second, _ in judge.overlaps(fake.events()))
    assert len(standbys) == 2
    homes = re.findall(r"connected +asia #\d+ +(\w+)", first.type("sudo member-agent shards"))
    assert sorted(homes) == ["one", "three", "two"]
    assert hosts[2].numbers().items() >= numbers.items()

    first.shut()
    eventually("its shard is dark", lambda: len(fake.live()) < SHARDS, within=60)
    since = time.monotonic()
    wait_for_all(within=60)
    print(f"the others ran its shard after {time.monotonic() - since:.0f} s")
    first.boot()
    eventually("its bot is back after the reboot", within=90, every=1, probe=lambda: re.search(
        r"\bone\b.* ha(s|ve) room for \d+ more cluster", hosts[1].type("sudo member-agent status")))
    assert len(judge.overlaps(fake.events())) == len(standbys)
    assert sorted(event["connection"] for event in judge.wasted(fake.events())) == standbys
