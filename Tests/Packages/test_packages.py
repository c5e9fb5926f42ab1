"""The life of a host: its package is installed, configured, upgraded and purged. The tests build on each other."""

from __future__ import annotations

import base64
import json
import re
import shutil
from pathlib import Path

import pytest
from debian import get, run
from waiting import eventually

MB = 1_000_000


@pytest.fixture(scope="session")
def installed(debian, package):
    """A Debian with the package, before the first boot."""
    shutil.copy(package(".deb"), debian.root / "rollcall.deb")
    debian.prepare("apt-get", "install", "--yes", "--no-install-recommends", "/rollcall.deb")
    return debian


@pytest.fixture(scope="session")
def booted(installed):
    installed.boot()
    eventually("Debian is up", lambda: installed.run("systemctl", "is-system-running") == "running", within=60)
    return installed


def main_process(debian, unit: str = "rollcall") -> str:
    return debian.run("systemctl", "show", "--property=MainPID", "--value", unit)


def test_packages_are_small(package):
    assert package(".deb").stat().st_size < 15 * MB
    assert package("-image-*.tar").stat().st_size < 45 * MB


def test_the_executable_is_hardened(installed):
    program = installed.root / "usr/bin/member-agent"
    dynamic = run("readelf", "--dynamic", program).stdout
    assert "BIND_NOW" in dynamic and "RUNPATH" not in dynamic and "RPATH" not in dynamic
    assert "GNU_RELRO" in run("readelf", "--segments", program).stdout
    imports = run("readelf", "--dyn-syms", "--wide", program).stdout
    assert "__stack_chk_fail" in imports and "__memcpy_chk" in imports


def test_lintian_finds_nothing(package):
    checked = run("lintian", "--allow-root", "--fail-on=error,warning", package(".deb"), check=False)
    assert checked.returncode == 0, checked.stdout


def test_it_installs_without_swift_and_does_not_start(booted):
    assert booted.run("member-agent", "--version") in booted.run("dpkg-query", "--show", "rollcall")
    assert booted.run("systemctl", "is-enabled", "rollcall", check=False) == "disabled"
    booted.run("systemctl", "start", "rollcall")
    assert "rollcall.json" in booted.run("systemctl", "status", "rollcall", check=False)
    assert main_process(booted) == "0"


def test_units_are_valid_and_confined(booted):
    units = "rollcall.service rollcall@x.service rollcall-bot@root.service rollcall-env@root.socket"
    verified = booted.run("sh", "-c", f"systemd-analyze verify --man=no {units} 2>&1")
    assert verified == ""
    # The threshold is ten times the score.
    booted.run("systemd-analyze", "security", "--offline=true", "--threshold=20", "rollcall.service")


def test_one_command_sets_up_a_node(booted):
    said = booted.run("member-agent", "init", "--yes", "--region", "asia", "--address", "127.0.0.1")
    assert "ARGUS_FLEET_URL=http://127.0.0.1:9190" in said and "No bot has connected yet" in said
    assert get(booted.init, "/readyz") == "ready"
    assert "region asia" in booted.run("member-agent", "status")
    # The code for other hosts names the mesh, and lets them vote. Other nodes cannot.
    code = next(line for line in said.splitlines() if len(line) > 100 and " " not in line.strip()).strip()
    document = json.loads(base64.b64decode(code)[4:])
    assert len(document["lineage"]) == 32 and "invitation" in document
    assert (document["failover"], document["withoutMajority"]) == ("fast", "witness")
    # Without the boot id, `exec` would not know that this node is on its host.
    assert booted.run("nsenter", "--mount", f"--target={main_process(booted)}", "cat", "/proc/sys/kernel/random/boot_id")
    assert "member-agent admit" not in said
    state = booted.run("stat", "--format=%U %a", "/var/lib/rollcall")
    assert state == "rollcall 700"


def test_check_config_reads_the_file_of_the_service_or_says_that_it_cannot(booted):
    def check_as(user):
        return booted.run("sh", "-c", f"runuser -u {user} member-agent check-config 2>&1", check=False)
    assert check_as("rollcall") == "/etc/rollcall/rollcall.json is valid."
    assert "Cannot read the configuration file /etc/rollcall/rollcall.json" in check_as("nobody")


def follow(debian, section: str) -> None:
    """Runs the commands of a section of disks.md. The test is root already."""
    manual = (Path(__file__).parents[2] / "docs/operating/disks.md").read_text()
    commands = re.search(rf"## {section}\n.*?```\n(.*?)```", manual, re.DOTALL).group(1)
    debian.run("sh", "-ec", commands.replace("sudo ", ""))
    eventually("the node is ready", lambda: get(debian.init, "/readyz") == "ready")


def number(debian, identity: str) -> int:
    token = (debian.root / "etc/rollcall/token").read_text().strip()
    body = json.dumps({"identity": identity, "fleet": "asia"})
    return eventually("it has a number", lambda: json.loads(get(debian.init, "/fleet/register", body, token))["number"])


def test_a_backup_is_taken_and_restored_as_the_manual_says(booted):
    assert number(booted, "a") == 1
    follow(booted, "Backup")
    assert booted.run("stat", "--format=%a", "/var/backups/rollcall.tar.gz") == "600"
    booted.run("sh", "-c", "systemctl stop rollcall && echo damaged >/var/lib/rollcall/state.sqlite")
    follow(booted, "Restore")
    assert [number(booted, identity) for identity in "ba"] == [2, 1]
    booted.run("member-agent", "doctor")
    booted.run("rm", "-r", "/var/lib/rollcall.old", "/var/backups/rollcall.tar.gz")


def test_a_reload_reads_the_token_again(booted):
    (booted.root / "etc/rollcall/token").write_text("other\n")
    booted.run("systemctl", "reload", "rollcall")
    eventually("the new token counts", lambda: booted.run("member-agent", "members", "--token", "other"))


def test_the_same_command_sets_up_a_second_node(booted):
    said = booted.run("member-agent", "init", "--instance", "music")
    assert "ARGUS_FLEET_URL=http://127.0.0.1:9290" in said
    members = booted.run("member-agent", "members", "--state-dir", "/var/lib/rollcall@music")
    assert "All 2 nodes are alive." in members and "-music" in members
    members = booted.run("member-agent", "members", "--json")
    assert [member["admitted"] for member in json.loads(members)] == [True, True]


def test_a_node_without_its_state_and_lineage_finds_its_mesh_by_the_second_state_directory(booted):
    eventually("it has noted its peer", (booted.root / "var/lib/rollcall.mesh/peers").exists)
    path = booted.root / "etc/rollcall/rollcall.json"
    settings = path.read_text()
    path.write_text(json.dumps({key: value for key, value in json.loads(settings).items() if key != "lineage"}))
    booted.run("systemctl", "stop", "rollcall", "rollcall@music")
    booted.run("mv", "/var/lib/rollcall", "/var/lib/aside")
    booted.run("systemctl", "start", "rollcall")
    eventually("it waits", lambda: "It founds no other" in " ".join(booted.run("member-agent", "doctor", check=False).split()),
               within=60)

    booted.run("systemctl", "stop", "rollcall")
    booted.run("sh", "-c", "rm -r /var/lib/rollcall && mv /var/lib/aside /var/lib/rollcall")
    path.write_text(settings)
    booted.run("systemctl", "start", "rollcall", "rollcall@music")
    eventually("both are back", lambda: "All 2 nodes are alive." in booted.run("member-agent", "members", check=False))
    assert number(booted, "b") == 2


def test_an_upgrade_restarts_running_nodes_and_keeps_their_state(booted):
    key = (booted.root / "var/lib/rollcall/node.key").read_bytes()
    before = [main_process(booted, unit) for unit in ("rollcall", "rollcall@music")]
    booted.run("dpkg", "--install", "/rollcall.deb")
    after = [main_process(booted, unit) for unit in ("rollcall", "rollcall@music")]
    assert not {"0", *before} & set(after)
    eventually("the node is ready", lambda: get(booted.init, "/readyz") == "ready")
    assert (booted.root / "var/lib/rollcall/node.key").read_bytes() == key


def test_a_node_that_left_stays_stopped(booted):
    booted.run("member-agent", "leave", "--state-dir", "/var/lib/rollcall@music")
    eventually("it is stopped", lambda: booted.run("systemctl", "is-active", "rollcall@music", check=False) == "inactive")
    booted.run("systemctl", "start", "rollcall@music")  # As at a boot.
    assert main_process(booted, "rollcall@music") == "0"
    booted.run("rm", "/var/lib/rollcall@music/left")
    booted.run("systemctl", "start", "rollcall@music")
    assert main_process(booted, "rollcall@music") != "0"


def test_the_bot_unit_outlasts_mistakes_and_each_start_reads_bot_env(booted):
    def write(text: str) -> None:
        booted.run("sh", "-c", 'printf %s "$0" | install -m 600 /dev/stdin /etc/rollcall/bot.env', text)

    def said() -> str:
        return booted.run("journalctl", "--identifier=rollcall-bot@bot")

    booted.run("useradd", "--create-home", "bot")
    booted.run("member-agent", "init", "--max-shards", "1")
    write("export API_TOKEN=hunter2\n")
    booted.run("systemctl", "start", "--no-block", "rollcall-bot@bot")
    eventually("it names the mistake", lambda: "names no program" in said(), within=30)
    for colour in ("red", "blue"):
        write(f"export API_TOKEN=hunter2\nCOLOUR={colour} # why\nBOT_DIRECTORY=~\n"
              "BOT_COMMAND=sh -c 'echo $COLOUR in $PWD as $$; exec sleep 600'\n")
        if colour == "blue":
            before = main_process(booted, "rollcall-bot@bot")
            booted.run("sh", "-c", "kill -KILL " + re.findall(r"red in \S+ as (\d+)", said())[-1])
        eventually("it runs", lambda colour=colour: f"{colour} in /home/bot as" in said(), within=90)
    assert main_process(booted, "rollcall-bot@bot") == before
    assert booted.run("stat", "--format=%U %a", "/run/rollcall-env@bot.sock") == "bot 600"
    assert not re.search("hunter2|thread priority", booted.run("journalctl"))
    booted.run("systemctl", "stop", "rollcall-bot@bot")
    eventually("the socket is gone", lambda: "rollcall-env" not in booted.run("ls", "/run"))


def test_a_purge_leaves_nothing(booted):
    booted.run("mkdir", "-p", "/var/lib/rollcall-bot@former")
    booted.run("dpkg", "--purge", "rollcall")
    assert booted.run("pidof", "member-agent", check=False) == ""
    assert booted.run("getent", "passwd", "rollcall", check=False) == ""
    assert booted.run("getent", "group", "rollcall", check=False) == ""
    left = booted.run("find", "/", "-xdev", "-name", "*rollcall*", "-not", "-name", "rollcall.deb")
    assert left == ""


def test_the_tarball_runs_as_a_service(booted, package):
    """The same Debian, without the libraries that the package brought."""
    booted.run("apt-get", "autoremove", "--purge", "--yes")
    run("tar", "--extract", "--strip-components=1", "--one-top-level=tarball", f"--file={package('-linux-*.tar.gz')}",
        cwd=booted.root / "opt")
    booted.run("systemd-run", "--unit=tarball", "--setenv=HOME=/root", "/opt/tarball/member-agent", "run")
    eventually("the node is ready", lambda: get(booted.init, "/readyz") == "ready")
    booted.run("systemctl", "stop", "tarball")
