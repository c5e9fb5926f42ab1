"""A fresh Debian 12 in a folder, whose systemd runs in namespaces of its own."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

BOOT = """
set -e
cd "$0"
mount --bind . .
cd "$0"
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs tmpfs run
mount --bind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
ip link set lo up
exec env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot . /lib/systemd/systemd --show-status=false
"""
"""Mounts what systemd needs, and becomes it. The kernel's settings are read-only."""


def run(*command: str | Path | int, check: bool = True, **options) -> subprocess.CompletedProcess[str]:
    words = [str(it) for it in command]
    done = subprocess.run(words, capture_output=True, text=True, timeout=900, **options)
    assert not check or done.returncode == 0, f"{words}: exit {done.returncode}\n{done.stdout}{done.stderr}"
    return done


def get(process: int, path: str, body: str = "", token: str = "") -> str:
    """Asks a node in the network of this process. With a body, the request is a POST."""
    code = ("import sys, urllib.request as r; url, body, token = sys.argv[1:]; "
            "headers = {'Authorization': f'Bearer {token}', 'Content-Type': 'application/json'} if token else {}; "
            "print(r.urlopen(r.Request(url, body.encode() or None, headers), timeout=10).read().decode())")
    asked = run("nsenter", "--net", f"--target={process}", sys.executable, "-c", code, f"http://127.0.0.1:9190{path}", body, token)
    return asked.stdout.strip()


class Debian:
    def __init__(self, root: Path) -> None:
        self.root = root
        run("debootstrap", "--variant=minbase", "--include=ca-certificates,systemd,dbus", "bookworm", root)
        root.chmod(0o755)  # Otherwise only root could read any file.

    def prepare(self, *command: str) -> str:
        """Runs a command before `boot`, in the network of this host."""
        return run("unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c",
                   'mount -t proc proc "$0/proc" && exec chroot "$0" "$@"', self.root, *command).stdout

    def boot(self) -> None:
        """Starts systemd. From now on, Debian has a network of its own, with nothing in it."""
        spaces = [f"--{space}" for space in ("mount", "pid", "net", "uts", "ipc", "cgroup")]
        self.process = subprocess.Popen(
            ["unshare", *spaces, "--fork", "--kill-child", "sh", "-c", BOOT, str(self.root)],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    @property
    def init(self) -> int:
        """The process id of systemd."""
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children")
        return int(children.read_text())

    def run(self, *command: str, check: bool = True) -> str:
        return run("nsenter", f"--target={self.init}", "--all", "--root", "--wd", *command, check=check).stdout.strip()

    def shut(self) -> None:
        self.process.kill()
        self.process.wait()
