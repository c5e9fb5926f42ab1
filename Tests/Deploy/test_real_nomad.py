"""A Nomad server and three clients roll out the shipped job, with discord.py and the fake Discord.

There is no container engine, so `raw_exec` runs the command of each task as process 1 instead of its image.
"""

from __future__ import annotations

import json
import re
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import first_process
import judge
from containers import image_variables
from deploy_files import NOMAD, Nomad
from deploy_tools import Tools, needs_tools
from fakes import TOKEN, Fake
from library_pool import ADAPTERS, bot_command
from networks import Host
from planes import agent_binary
from waiting import eventually

pytestmark = needs_tools


def start_client(tools: Tools, host: Host) -> None:
    [asked_for] = re.findall(r'max_kill_timeout = "\w+"', NOMAD.read_text())
    # The clients would share the real control groups, so each gets plain files in their place.
    script = f"""hostname {host.name} && mount -t tmpfs none /run && mount -t tmpfs none /sys/fs/cgroup &&
        cd /sys/fs/cgroup && mkdir cpu cpuset freezer memory &&
        echo 0 >cpuset/cpuset.mems && echo 0 >cpuset/cpuset.cpus && cd / && exec "$@" """
    tools.serve_nomad(host.name, f"""
        bind_addr = "{host.address}"
        client {{
          enabled = true
          servers = ["10.0.0.254"]
          network_interface = "eth0"
          cpu_total_compute = 4000
          gc_disk_usage_threshold = 100
          {asked_for}
          options = {{
            "driver.allowlist" = "raw_exec"
            "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
          }}
        }}
        plugin "raw_exec" {{
          config {{
            enabled = true
          }}
        }}""", *host.prefix, "unshare", "--uts", "--pid", "--kill-child", "--mount-proc", "sh", "-c", script, "sh")


def job_without_images(tools: Tools, discord: str, version: int) -> Path:
    changed = tools.changed(NOMAD, 'secrets_version = "1"', f'secrets_version = "{version}"')
    job = json.loads(tools.run("nomad", "job", "run", "-output", changed))
    node, bot = job["Job"]["TaskGroups"][0]["Tasks"]
    node["Env"] = image_variables() | node["Env"]
    bot["Env"] |= {"FAKE_DISCORD": discord, "ROLLCALL_DISCORD_URL": f"{discord}/api/v10", "PYTHONPATH": str(ADAPTERS)}
    for task, words in [(node, ["run"]), (bot, [*bot["Config"]["entrypoint"][1:], *bot_command("discord.py")])]:
        command, *arguments = *first_process.PREFIX, str(agent_binary()), *words
        task["Driver"], task["Config"] = "raw_exec", {"command": command, "args": arguments}
    return tools.write("job.json", json.dumps(job))


def roll_out(tools: Tools, discord: str, version: int) -> None:
    def deployment() -> Any:
        return json.loads(tools.run("nomad", "operator", "api", "/v1/job/bot/deployment"))

    tools.run("nomad", "job", "run", "-detach", "-json", job_without_images(tools, discord, version))
    eventually("the deployment ends", within=400, every=3, probe=lambda: (
        (it := deployment()) and it["JobVersion"] == version and it["Status"] in ("successful", "failed")))
    assert deployment()["Status"] == "successful"


def check_answers(fake: Fake) -> int:
    """Waits until each message is answered, once. Returns how many there were."""
    sent = Counter(str(it["id"]) for it in fake.events() if it["event"] == "message")

    def is_answered() -> bool:
        answers = Counter(it["content"] for it in fake.events() if it["event"] == "reply")
        assert answers == sent, f"{(sent - answers).total()} lost, {(answers - sent).total()} doubled"
        return bool(sent)
    eventually("each message is answered once", is_answered, within=30, every=1)
    return len(sent)


def print_logs(directory: Path) -> None:
    for log in sorted(directory.glob("client-*/data/alloc/*/alloc/logs/*.stderr.0")):
        print("=====", log, *log.read_text().splitlines()[-30:], sep="\n")


def test_two_rollouts_in_a_row_lose_no_message(tmp_path: Path) -> None:
    job = Nomad(TOKEN)
    with ExitStack() as cleanup:
        tools = Tools(tmp_path, cleanup, job.addresses)
        cleanup.callback(print_logs, tmp_path)
        fake = Fake(tmp_path / "discord", host="0.0.0.0", shards=2, guilds=8, heartbeat_ms=41_250)
        cleanup.callback(fake.close)
        discord = fake.seen_from(job.gateway)
        tools.start_nomad_server()
        for host in tools.hosts:
            start_client(tools, host)
        eventually("the clients are ready", lambda: tools.run("nomad", "node", "status").count("ready") == 3,
                   within=90, every=2)
        tools.run("nomad", "var", "put", job.secret_path, *(f"{name}={value}" for name, value in job.secrets.items()))
        roll_out(tools, discord, 0)
        assert sorted(fake.live()) == [0, 1]

        for version in (1, 2):
            begin = time.monotonic()
            fake.control("talk", rate=10)
            roll_out(tools, discord, version)
            fake.control("talk", rate=0)
            print(f"Rollout {version}: {time.monotonic() - begin:.0f} s, {judge.identifies(fake.events(begin))} identifies, "
                  f"{check_answers(fake)} messages so far")
            assert [life.begin > begin for life in fake.live().values()] == [True, True]
        assert judge.smallest_distance(fake.events()) >= 5
        assert judge.identifies(fake.events()) == len(judge.lives(fake.events()))
