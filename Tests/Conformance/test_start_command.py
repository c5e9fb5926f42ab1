"""`member-agent start`: its bots, its user and its environment file (docs/bots/environment.md)."""

from __future__ import annotations

import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
import requests

from places import CHANNEL
from planes import agent_binary, clean_environment, free_port
from waiting import eventually

TEST_BOT, REAL_BOT = "MTIz.test", "NDU2.real"
PROGRAM = CHANNEL + """
import signal, urllib.request
def stop(*_):
    time.sleep(float(os.environ.get("SAVING", 0)))
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    print("at the end:", opener.open(f"http://{os.environ['ROLLCALL_HTTP']}/healthz").status, flush=True)
    os._exit(0)
signal.signal(signal.SIGTERM, stop)
print(os.environ.get("COLOUR"), "in", os.path.basename(os.getcwd()), flush=True)
connect()
time.sleep(600)
"""


class User:
    def __init__(self, home: Path) -> None:
        self.home, self.port, self.log = home, free_port(), home / "log"
        self.started: list[subprocess.Popen[bytes]] = []
        self.environment = clean_environment({
            "HOME": str(home), "ROLLCALL_STATE_DIR": str(home / "rollcall"), "XDG_STATE_HOME": str(home), "SUDO_USER": "",
            "ROLLCALL_GOSSIP": "127.0.0.1:0", "ROLLCALL_DISCORD_URL": f"http://127.0.0.1:{free_port()}",
            "ROLLCALL_MAX_CONCURRENCY": "16"})

    def launch(self, *words: str, **variables: str) -> None:
        self.log = self.home / f"{len(self.started)}.log"
        with self.log.open("wb") as output:
            self.started.append(subprocess.Popen(
                [agent_binary(), *words], stdout=output, stderr=output, cwd=variables.get("PWD"), start_new_session=True,
                env=self.environment | {"ROLLCALL_HTTP": f"127.0.0.1:{self.port}"} | variables))

    def start(self, *flags: str, shards: int = 1, until: str = "Ctrl-C stops it", **variables: str) -> None:
        self.launch("start", f"--max-shards={shards}", *flags, "--", sys.executable, "-c", PROGRAM, **variables)
        self.wait_said(until)

    def wait_said(self, text: str, count: int = 1) -> None:
        eventually(f"it says {text!r}", lambda: self.log.read_text().count(text) >= count, within=60)

    def stop(self) -> None:
        """As Ctrl-C does."""
        for process in self.started:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGINT)
                process.wait(60)

    def type(self, *words: str) -> str:
        return subprocess.run([agent_binary(), *words], env=self.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60).stdout

    def shards(self) -> int:
        return int(json.loads(self.type("shards", "--json"))["applications"][0]["total_shards"])


@pytest.fixture
def user(tmp_path: Path) -> Iterator[User]:
    made = User(tmp_path)
    yield made
    made.stop()
    print(made.log.read_text())


@pytest.mark.long
def test_each_bot_keeps_its_shards_and_init_takes_the_chosen_one(user: User) -> None:
    for token, wish, count in [(TEST_BOT, 1, 1), (f"Bot {REAL_BOT}", 2, 2), (REAL_BOT + "-reset", 5, 2), (TEST_BOT, 5, 1)]:
        user.start(shards=wish, DISCORD_TOKEN=token)
        assert user.shards() == count
        user.stop()
    state = user.environment["ROLLCALL_STATE_DIR"] = str(user.home / "service")
    init = ["init", "--yes", "--no-start", "--address=127.0.0.1", f"--directory={user.home}/etc", f"--state-dir={state}"]
    assert re.search(r"--bot 456 +2 shards", user.type(*init))
    said = user.type(*init, "--bot=456")
    assert "To run the bot again" in said and "argus" not in said and "--max-shards" not in said
    configuration = user.home / "etc/rollcall.json"
    assert "max_shards" not in configuration.read_text()
    user.launch("run", f"--config={configuration}")
    eventually("the pool has its size without a setting or a token", lambda: user.shards() == 2, within=30)
    assert '"results"' in user.type("call", "anything", "--timeout=1s")
    user.stop()
    user.launch("run", f"--config={configuration}", BOT_TOKEN=TEST_BOT)
    user.wait_said("are of the bot 456")


def test_a_second_start_gets_a_remedy_that_works(user: User) -> None:
    user.start(DISCORD_TOKEN=REAL_BOT)
    user.start(until="runs already", DISCORD_TOKEN=REAL_BOT)
    user.start(until="choose others: ROLLCALL_HTTP=", DISCORD_TOKEN=TEST_BOT)
    user.start(shards=2, until="has 2 shards", DISCORD_TOKEN=TEST_BOT, ROLLCALL_HTTP=f"127.0.0.1:{free_port()}")
    user.started[-1].terminate()
    user.started[-1].wait(60)
    assert user.shards() == 1


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")
def test_it_serves_only_its_user_and_until_the_programs_have_ended(user: User) -> None:
    user.start("--restart=Always", "--processes=AUTO", "--stop-timeout=1m", "--watchdog=20s", until="runs as", SAVING="1")
    assert requests.get(f"http://127.0.0.1:{user.port}/v1/status", timeout=10).ok
    for family, address in [(socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1")]:
        for uid, status in [(0, b"200"), (65534, b"403")]:
            with socket.socket(family) as link:
                os.fchown(link.fileno(), uid, -1)
                link.settimeout(10)
                link.connect((address, user.port))
                link.sendall(b"GET /v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert link.recv(100).split()[1] == status
    user.stop()
    user.wait_said("at the end: 200")


@pytest.mark.long
def test_each_start_looks_afresh_and_survives_a_broken_file(user: User) -> None:
    current = user.home / "current"
    for name, text in [("v1", "export COLOUR=red # why"), ("v2", "COLOUR=blue"), ("v3", "COLOUR='green")]:
        (user.home / name).mkdir()
        (user.home / name / ".env").write_text(text)
    current.symlink_to("v1")
    user.start("--env-file=.env", until="red in v1", PWD=str(current))
    for count, name in enumerate(["v2", "v3"], 1):
        user.wait_said("runs as", count)
        current.unlink()
        current.symlink_to(name)
        os.kill(int(re.findall(r"runs as (\d+)", user.log.read_text())[-1]), signal.SIGKILL)
        user.wait_said(f"blue in {name}")
    user.wait_said("line 1: the closing quote is missing")


def test_a_bot_operates_its_node_only_on_purpose(user: User) -> None:
    post = f"""
import http.client, sys
link = http.client.HTTPConnection("127.0.0.1", {user.port})
link.request("POST", "/v1/drain", headers={{"User-Agent": "curl/8.0"}})
print(sys.argv[-1], "got", link.getresponse().status, flush=True)
"""
    program = CHANNEL + post + f"""
import subprocess
connect()
subprocess.run(["setsid", "--fork", sys.executable, "-c", {post!r}, "its orphan"], env={{}})
print("its command ended with", subprocess.run([{str(agent_binary())!r}, "drain"]).returncode, flush=True)
time.sleep(600)
"""
    user.launch("start", "--max-shards=1", "--", sys.executable, "-c", program, "the bot")
    for text in ("the bot got 403", "its orphan got 403", "its command ended with 0"):
        user.wait_said(text)
    assert requests.post(f"http://127.0.0.1:{user.port}/v1/drain", timeout=30).ok


def test_a_refused_token_is_logged_under_its_own_name(user: User) -> None:
    class Refusal(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_error(401)

    with HTTPServer(("127.0.0.1", 0), Refusal) as discord:
        threading.Thread(target=discord.handle_request, daemon=True).start()
        user.start(until="refused the bot token in DISCORD_TOKEN;", DISCORD_TOKEN=REAL_BOT,
                   ROLLCALL_DISCORD_URL=f"http://127.0.0.1:{discord.server_port}")
    assert "ROLLCALL_BOT_TOKEN" not in user.log.read_text()
