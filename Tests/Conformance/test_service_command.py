"""`member-agent service` (docs/start/service.md), with a stand-in for systemctl in a mount namespace."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from places import CHANNEL
from planes import agent_binary, free_port
from test_start_command import REAL_BOT, TEST_BOT, User
from waiting import eventually

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can mount")

ODD = "a b'\u0301\"\\ $HOME %h `id`;\n"
SYSTEMCTL = """#!/bin/sh
cd
is_active() { [ -e pid ] && [ -e "/proc/$(cat pid)/exe" ]; }
stop() { if is_active; then kill "$(cat pid)"; fi; while is_active; do sleep 0.1; done; }
case $2 in
is-active) is_active ;;
stop) stop ;;
restart) stop; env -i sh .local/state/rollcall-service/start.sh >>log 2>&1 & echo $! >pid ;;
esac
"""
PROGRAM = CHANNEL + """
import json, sys
with open(os.path.expanduser("~/seen"), "w") as file:
    json.dump({"arguments": sys.argv[1:], "directory": os.getcwd(), **os.environ}, file)
connect()
time.sleep(600)
"""
INSTALL = ("install", "--max-shards=1", "--env-file", ".env", "--", sys.executable, "-c", PROGRAM)


class Owner(User):
    def __init__(self, home: Path) -> None:
        super().__init__(home)
        for folder in ("bin", "run/systemd/system", "etc/systemd", ODD):
            (home / folder).mkdir(parents=True)
        for name, text in {"systemctl": SYSTEMCTL, "journalctl": "#!/bin/sh\ncat ~/log"}.items():
            (home / "bin" / name).write_text(text)
            (home / "bin" / name).chmod(0o755)
        (home / ODD / ".env").write_text(f"COLOUR=red\nKEPT=${{KEPT:-}}\nROLLCALL_HTTP=127.0.0.1:{free_port()}\n")
        self.environment |= {"PATH": f"{home}/bin:{os.environ['PATH']}", "DISCORD_TOKEN": REAL_BOT}
        self.unit = home / "etc/systemd/system/rollcall-start.service"
        self.script = home / ".local/state/rollcall-service/start.sh"

    def service(self, *words: str, code: int = 0, **variables: str) -> str:
        mounts = 'mount --bind ~/run /run && mount --bind ~/etc/systemd /etc/systemd && exec "$@"'
        done = subprocess.run(["unshare", "--mount", "sh", "-c", mounts, "sh", agent_binary(), "service", *words],
                              cwd=self.home / ODD, env=self.environment | variables, capture_output=True, text=True,
                              timeout=120, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def seen(self) -> dict[str, object]:
        return eventually("the program runs", lambda: json.loads((self.home / "seen").read_text()), within=60)


@pytest.fixture
def owner(tmp_path: Path) -> Iterator[Owner]:
    made = Owner(tmp_path)
    yield made
    made.stop()
    made.service("remove")


def test_the_service_repeats_the_command_and_keeps_the_token_private(owner: Owner) -> None:
    del owner.environment["ROLLCALL_STATE_DIR"]
    owner.service(*INSTALL, ODD, "", "install", KEPT=ODD, COLOUR="red", SSH_TTY="gone", ROLLCALL_STATE_DIR="elsewhere")
    seen = owner.seen()
    assert seen["arguments"] == [ODD, "", "install"] and seen["directory"] == str(owner.home / ODD)
    assert (seen["KEPT"], seen["COLOUR"], seen["DISCORD_TOKEN"]) == (ODD, "red", REAL_BOT) and "SSH_TTY" not in seen
    assert "COLOUR" not in owner.script.read_text(), "it would hide an edit of .env"
    assert REAL_BOT not in owner.unit.read_text() and owner.script.stat().st_mode & 0o077 == 0
    assert owner.shards() == 1, "commands find the node without its variables"
    if shutil.which("systemd-analyze"):
        verified = subprocess.run(["systemd-analyze", "verify", owner.unit], capture_output=True, text=True, check=True)
        assert owner.unit.name not in verified.stderr
    assert "another bot" in owner.service(*INSTALL, code=1, DISCORD_TOKEN=TEST_BOT)
    owner.service("remove")
    assert not owner.unit.exists() and not owner.script.parent.exists()
    assert (owner.home / ODD / "elsewhere/state.sqlite").exists()


def test_a_refused_install_says_why_and_leaves_nothing(owner: Owner) -> None:
    assert "--restart must be" in owner.service("install", "--restart=never", "--", "true", code=2)
    assert "DISCORD_TOKEN" in owner.service("install", "--", "true", code=2, DISCORD_TOKEN="")
    owner.start()
    assert "already runs" in owner.service(*INSTALL, code=1)
    (owner.home / "run/systemd/system").rmdir()
    assert "nohup" in owner.service(*INSTALL, code=1)
    assert "No service is installed" in owner.service("remove")


@pytest.mark.long
def test_a_second_install_replaces_the_first_unless_it_fails(owner: Owner) -> None:
    broken = ("install", "--max-shards=1", "--env-file=.env", "--", "no-such-program")
    assert "Nothing was installed" in owner.service(*broken, code=1) and not owner.unit.exists()
    for word in ("first", "second"):
        owner.service(*INSTALL, word)
        assert owner.seen()["arguments"] == [word]
        (owner.home / "seen").unlink()
    assert "former settings" in owner.service(*broken, code=1)
    assert owner.seen()["arguments"] == ["second"]
    assert "keeps trying" in owner.service(*broken[:-1], "false", code=1)
