"""The command line: flags, environment, exit codes and error texts."""

from __future__ import annotations

import base64
import json
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from mesh import keygen
from planes import TOKEN, Node, agent_binary, clean_environment, free_port
from waiting import eventually

COMMANDS = ("run", "keygen", "status", "members", "view", "leave", "forget", "forget-cluster", "doctor", "logs", "stop",
            "resume", "service")
RUN_FLAGS = ("--name", "--gossip", "--advertise", "--http", "--join", "--bootstrap-expect", "--lineage", "--group-key-file",
             "--state-dir", "--region", "--profile", "--token", "--ingest-token", "--viewer-token",
             "--heartbeat-interval", "--ttl-factor", "--register-limit", "--beat-limit", "--read-limit",
             "--max-clusters", "--retention-days", "--namespace", "--log-format", "--log-level", "--insecure", "--require-lease")


def command(*arguments: str, env: dict[str, str] | None = None, within: float = 20.0,
            cwd: Path | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run([str(agent_binary()), *arguments], capture_output=True, text=True, timeout=within,
                          env=clean_environment(env), stdin=subprocess.DEVNULL, cwd=cwd)


def one_sentence(text: str) -> str:
    """Checks that an error text is short and has no stack trace."""
    lines = [line for line in text.strip().splitlines() if line.strip()]
    assert 1 <= len(lines) <= 6, text
    assert all(len(line) < 400 for line in lines), text
    assert "Fatal error" not in text and "Thread 0" not in text, text
    return text


@pytest.fixture
def run_flags(tmp_path):
    """A valid `run` command, to which a test adds an error."""
    return ["run", "--name", "n", "--gossip", f"127.0.0.1:{free_port()}", "--http", f"127.0.0.1:{free_port()}",
            "--state-dir", str(tmp_path / "state"), "--token", TOKEN]


# Help and keys

def test_help_lists_every_command():
    helped = command("--help")
    assert helped.returncode == 0
    for name in COMMANDS:
        assert name in helped.stdout, name


def test_help_of_run_lists_flags_and_environment_variables():
    helped = command("run", "--help")
    assert helped.returncode == 0
    for flag in RUN_FLAGS:
        assert flag in helped.stdout, flag
    for variable in ("ROLLCALL_NAME", "ROLLCALL_GOSSIP", "ROLLCALL_HTTP", "ROLLCALL_JOIN", "ROLLCALL_GROUP_KEY_FILE",
                     "ROLLCALL_STATE_DIR", "ROLLCALL_TOKEN", "ARGUS_FLEET_TOKEN", "ROLLCALL_PROFILE"):
        assert variable in helped.stdout, variable


@pytest.mark.parametrize("name", COMMANDS)
def test_every_command_has_help(name):
    helped = command(name, "--help")
    assert helped.returncode == 0 and len(helped.stdout) > 40


def test_version_is_printed():
    printed = command("--version")
    assert printed.returncode == 0 and re.match(r"\d+\.\d+", printed.stdout.strip().split()[-1])


def test_keygen_prints_32_random_bytes_in_base64():
    keys = set()
    for _ in range(3):
        made = command("keygen")
        assert made.returncode == 0
        assert len(base64.b64decode(made.stdout.strip(), validate=True)) == 32
        keys.add(made.stdout.strip())
    assert len(keys) == 3


# Wrong usage: exit code 2

@pytest.mark.parametrize("flag, value", [
    ("--gossip", "nonsense"), ("--gossip", "127.0.0.1:99999"), ("--gossip", "127.0.0.1:-1"), ("--http", "127.0.0.1"),
    ("--http", "127.0.0.1:x"), ("--join", "no-port"), ("--heartbeat-interval", "x"), ("--heartbeat-interval", "0"),
    ("--heartbeat-interval", "-5"), ("--ttl-factor", "0"), ("--ttl-factor", "x"), ("--profile", "moon"),
    ("--max-clusters", "-1"), ("--max-clusters", "many"), ("--read-limit", "-1"), ("--register-limit", "x"),
    ("--beat-limit", "1.5.2"), ("--log-format", "xml"), ("--log-level", "loud"), ("--bootstrap-expect", "-1"),
    ("--name", ""), ("--name", "n" * 300), ("--advertise", "nonsense"),
])
def test_a_bad_value_exits_with_2_and_the_error_names_the_flag(run_flags, flag, value):
    # Removes the flag first, because a repeated flag would be another error.
    line = [*run_flags]
    if flag in line:
        at = line.index(flag)
        del line[at:at + 2]
    failed = command(*line, f"{flag}={value}")
    assert failed.returncode == 2, failed.stderr
    assert flag in failed.stderr


@pytest.mark.parametrize("variable, value", [
    ("ROLLCALL_GOSSIP", "nonsense"), ("ROLLCALL_HEARTBEAT_INTERVAL", "x"), ("ROLLCALL_PROFILE", "moon"),
    ("ARGUS_FLEET_HEARTBEAT_INTERVAL", "x"), ("ARGUS_FLEET_MAX_CLUSTERS", "many"), ("ROLLCALL_READ_LIMIT", "-1"),
])
def test_a_bad_variable_exits_with_2_and_the_error_names_it(tmp_path, variable, value):
    base = {"ROLLCALL_STATE_DIR": str(tmp_path / "s"), "ROLLCALL_HTTP": f"127.0.0.1:{free_port()}",
            "ROLLCALL_GOSSIP": f"127.0.0.1:{free_port()}"}
    failed = command("run", env=base | {variable: value})
    assert failed.returncode == 2, failed.stderr
    assert variable in failed.stderr


@pytest.mark.parametrize("arguments", [["--nonsense"], ["run", "--nonsense"], ["nonsense"], ["run", "--gossip"],
                                       ["forget"], ["members", "--nonsense"]])
def test_wrong_usage_exits_with_2(arguments):
    failed = command(*arguments)
    assert failed.returncode == 2
    if "--nonsense" in arguments:
        assert "--nonsense" in failed.stderr


def test_an_unknown_command_gets_a_suggestion():
    failed = command("join")
    assert failed.returncode == 2
    assert "There is no command 'join'. Did you mean `run --join`?" in failed.stderr
    assert all(name in failed.stderr for name in COMMANDS)


# Failures: exit code 1

def test_a_second_process_on_the_same_state_directory_is_refused(agent):
    second = command("run", "--name", "second", "--gossip", f"127.0.0.1:{free_port()}",
                     "--http", f"127.0.0.1:{free_port()}", "--state-dir", str(agent.state_dir), "--token", TOKEN)
    assert second.returncode == 1
    assert str(agent.state_dir) in one_sentence(second.stderr)
    assert agent.get("/readyz", token=None).status_code == 200


def test_an_http_port_in_use_is_reported(run_flags):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        run_flags[run_flags.index("--http") + 1] = f"127.0.0.1:{port}"
        failed = command(*run_flags)
    assert failed.returncode == 1
    assert str(port) in one_sentence(failed.stderr)


def test_a_gossip_port_in_use_is_reported(run_flags):
    with socket.socket(type=socket.SOCK_DGRAM) as taken:
        taken.bind(("127.0.0.1", 0))
        port = taken.getsockname()[1]
        run_flags[run_flags.index("--gossip") + 1] = f"127.0.0.1:{port}"
        failed = command(*run_flags)
    assert failed.returncode == 1
    assert str(port) in one_sentence(failed.stderr)


def test_an_impossible_state_directory_is_reported(run_flags, tmp_path):
    (tmp_path / "file").write_text("")
    run_flags[run_flags.index("--state-dir") + 1] = str(tmp_path / "file" / "state")
    failed = command(*run_flags)
    assert failed.returncode == 1
    assert "file" in one_sentence(failed.stderr)


@pytest.mark.parametrize("content", ["", "short", "x" * 44, base64.b64encode(b"16 bytes of key.").decode(),
                                     base64.b64encode(b"k" * 33).decode()])
def test_a_wrong_key_file_is_reported_without_its_content(run_flags, tmp_path, content):
    key = tmp_path / "bad.key"
    key.write_text(content)
    failed = command(*run_flags, "--group-key-file", str(key))
    assert failed.returncode in (1, 2)
    assert "bad.key" in one_sentence(failed.stderr)
    assert not content or len(content) < 10 or content not in failed.stderr


def test_a_missing_key_file_is_reported(run_flags, tmp_path):
    failed = command(*run_flags, "--group-key-file", str(tmp_path / "absent.key"))
    assert failed.returncode in (1, 2)
    assert "absent.key" in one_sentence(failed.stderr)


@pytest.mark.parametrize("public", ["--http", "--gossip"])
def test_a_public_address_without_secrets_is_refused_and_the_error_says_what_to_do(run_flags, public, tmp_path):
    at = run_flags.index(public)
    run_flags[at + 1] = run_flags[at + 1].replace("127.0.0.1", "0.0.0.0")
    if public == "--http":
        at = run_flags.index("--token")
        del run_flags[at:at + 2]
    failed = command(*run_flags)
    assert failed.returncode in (1, 2)
    remedy = "--token" if public == "--http" else "--group-key-file"
    assert remedy in failed.stderr or "ROLLCALL_" in failed.stderr
    assert "--insecure" in failed.stderr or "127.0.0.1" in failed.stderr or "loopback" in failed.stderr


# Sources of settings

def test_flags_override_the_environment_which_overrides_the_file(tmp_path):
    settings = tmp_path / "rollcall.json"
    settings.write_text(json.dumps({"name": "from-file", "region": "file-region", "namespace": "file_ns"}))
    node = Node("from-flag", tmp_path, {"token": TOKEN}, arguments=["--config", str(settings)])
    node.environment = lambda: clean_environment(  # type: ignore[method-assign]
        {"ROLLCALL_NAME": "from-environment", "ROLLCALL_REGION": "environment-region"})
    try:
        node.start()
        status = node.status()
        assert (status["name"], status["region"]) == ("from-flag", "environment-region")
        assert node.get("/api/config").json()["namespace"] == "file_ns"
    finally:
        node.close()


def test_variables_of_argus_are_accepted(tmp_path):
    node = Node("n", tmp_path, {})
    node.environment = lambda: clean_environment({  # type: ignore[method-assign]
        "ARGUS_FLEET_INGEST_TOKEN": "bots", "ARGUS_FLEET_VIEWER_TOKEN": "people", "ARGUS_FLEET_HEARTBEAT_INTERVAL": "20",
        "ARGUS_FLEET_MAX_CLUSTERS": "1", "ARGUS_NAMESPACE": "twitch", "ARGUS_FLEET_GROUP": "asia"})
    try:
        node.start()
        assert node.get("/api/config", token="people").json()["interval"] == 20
        assert node.get("/api/config", token="people").json()["namespace"] == "twitch"
        assert node.get("/v1/status", token="people").json()["region"] == "asia"
        made = [node.request("POST", "/fleet/register", token="bots", json={"identity": i}).status_code for i in "ab"]
        assert made == [200, 403]
    finally:
        node.close()


def test_a_token_can_be_read_from_a_file(tmp_path):
    (tmp_path / "token").write_text("from-file\n")
    node = Node("n", tmp_path, {})
    node.environment = lambda: clean_environment(  # type: ignore[method-assign]
        {"ROLLCALL_TOKEN_FILE": str(tmp_path / "token")})
    try:
        node.start()
        assert node.get("/v1/status", token="from-file").status_code == 200
        assert node.get("/v1/status", token="other").status_code == 401
    finally:
        node.close()


def test_the_namespace_is_the_prefix_of_the_metrics(tmp_path):
    node = Node("n", tmp_path, {"token": TOKEN, "namespace": "twitch"})
    try:
        node.start()
        node.register("a", "asia")
        node.beat("a", {"metrics": {"f": {"samples": [
            {"name": "twitch_guilds", "value": 5}, {"name": "discord_guilds", "value": 900}]}}})
        eventually("5 guilds", lambda: node.clusters()["a"]["metrics"]["guilds"] == 5.0)
    finally:
        node.close()


def test_port_0_picks_a_free_port_and_logs_it(tmp_path):
    node = Node("n", tmp_path, {"token": TOKEN})
    node.port = 0
    try:
        node.launch()

        def logged() -> int | None:
            ports = [int(p) for p in re.findall(r"(?:127\.0\.0\.1|localhost)[:\\/]+(\d+)", node.tail())]
            for port in ports:
                if port not in (0, node.gossip_port):
                    node.port = port
                    if node.get("/readyz", token=None, timeout=1).status_code == 200:
                        return port
            return None
        assert eventually("the picked port is logged and serves", logged)
    finally:
        node.close()


def test_logs_can_be_json_lines(tmp_path):
    node = Node("n", tmp_path, {"token": TOKEN, "log_format": "json"})
    try:
        node.start()
        lines = [line for line in node.log.read_text().splitlines() if line and not line.startswith("---")]
        assert lines and all(isinstance(json.loads(line), dict) for line in lines)
    finally:
        node.close()


def test_the_log_contains_no_secret(mesh, stage):
    stage.bot(mesh.nodes[0], "asia-0", "asia")
    mesh.everywhere("it is known", lambda node: "asia-0" in node.clusters())
    secrets = [TOKEN, mesh.key_file.read_text().strip(), stage.bots[0].lease]
    for node in mesh.nodes:
        # The first line comes from the test, and contains the flags.
        written = "\n".join(line for line in node.log.read_text().splitlines() if not line.startswith("---"))
        for secret in secrets:
            assert secret not in written


# SIGHUP

def reload(node: Node) -> str:
    """Sends SIGHUP, and returns what the node logs about it."""
    before = len(node.log.read_text())
    node.process.send_signal(signal.SIGHUP)

    def logged() -> str | None:
        new = node.log.read_text()[before:]
        return new if re.search("read the settings again.*\n", new) else None
    return eventually("the node logs what it read", logged)


def test_sighup_changes_the_token_and_no_bot_loses_its_cluster_or_shard(tmp_path):
    token, settings = tmp_path / "token", tmp_path / "rollcall.json"
    token.write_text("old")
    settings.write_text(json.dumps({"region": "asia", "token_file": str(token), "max_shards": 1}))
    node = Node("n", tmp_path, {}, arguments=["--config", str(settings)])

    def ask(secret: str) -> list[int]:
        shard = {"Authorization": secret}
        return [node.get("/v1/status", token=secret).status_code,
                node.request("POST", "/fleet/heartbeat", token=secret, json={"identity": "asia-0"}).status_code,
                node.request("POST", "/beat", headers=shard, json={"session_id": session}).status_code]
    try:
        node.start()
        node.request("POST", "/fleet/register", token="old", json={"identity": "asia-0", "fleet": "asia"})
        session = eventually("a shard", lambda: node.request(
            "GET", "/connect", headers={"Authorization": "old"}).json()["session_id"])
        assert ask("old") == [200, 204, 204]

        token.write_text("new")
        settings.write_text(json.dumps({"region": "europe", "token_file": str(token), "max_shards": 1}))
        said = reload(node)
        assert "--token-file" in said
        eventually("the rest is named", lambda: "these settings need a restart: --region" in node.tail())
        assert ask("new") == [200, 204, 204]
        assert ask("old") == [401, 401, 403]

        token.unlink()
        assert str(token) in reload(node)
        assert ask("new") == [200, 204, 204]
    finally:
        node.close()


def test_sighup_changes_the_group_key_and_no_member_is_suspected(new_mesh, tmp_path):
    old, new = keygen(), keygen()
    mesh = new_mesh()
    for index in range(3):
        file = tmp_path / f"{index}.key"
        file.write_text(old)
        mesh.add(key_file=file)
    mesh.wait_whole()

    hints: list[list[str]] = []
    for keys in ([old, new], [new, old], [new]):
        for node in mesh.nodes:
            node.key_file.write_text("\n".join(keys))
            reload(node)
        # The view follows within a moment.
        eventually("the node shows its keys", lambda keys=keys: len(mesh.nodes[0].status()["group_keys"]) == len(keys)
                   and mesh.nodes[0].status()["group_keys"] not in hints)
        hints.append(mesh.nodes[0].status()["group_keys"])
        mesh.same_everywhere("all have taken the step", lambda node: [
            member["group_keys"] for member in node.native("/v1/members")], [hints[-1]] * 3)
    assert hints[1] == hints[0][::-1] and hints[2] == hints[1][:1]
    mesh.wait_whole()
    for node in mesh.nodes:
        assert node.dropped()["unknown_key"] == 0
        assert "suspect" not in node.log.read_text()


# Commands for a running node

def ask(node: Node, *arguments: str, token: str = TOKEN) -> subprocess.CompletedProcess[str]:
    return command(*arguments, env={"ROLLCALL_HTTP": f"{node.host}:{node.port}", "ROLLCALL_TOKEN": token})


def test_commands_on_the_host_of_a_node_need_no_token(agent):
    for name in ("status", "doctor", "members"):
        asked = command(name, env={"ROLLCALL_STATE_DIR": str(agent.state_dir)})
        assert asked.returncode == 0, asked.stdout + asked.stderr
        assert agent.name in asked.stdout
    refused = command("members", env={"ROLLCALL_STATE_DIR": "/absent", "ROLLCALL_HTTP": f"{agent.host}:{agent.port}"})
    assert refused.returncode == 1 and "sudo" in one_sentence(refused.stderr)


def test_status_prints_a_few_lines_or_json(mesh):
    printed = ask(mesh.nodes[1], "status")
    assert printed.returncode == 0 and 3 <= len(printed.stdout.splitlines()) <= 6, printed.stdout + printed.stderr
    assert "All 3 nodes are alive." in printed.stdout
    assert json.loads(ask(mesh.nodes[1], "status", "--json").stdout)["name"] == mesh.nodes[1].name


def test_members_prints_a_table(mesh):
    printed = ask(mesh.nodes[0], "members")
    assert printed.returncode == 0, printed.stderr
    for node in mesh.nodes:
        line = next(line for line in printed.stdout.splitlines() if node.name in line)
        assert "alive" in line


def test_members_can_print_json(mesh):
    printed = ask(mesh.nodes[2], "members", "--json")
    assert printed.returncode == 0, printed.stderr
    assert {m["name"] for m in json.loads(printed.stdout)} == {node.name for node in mesh.nodes}


def test_view_prints_fleets_and_clusters(mesh):
    mesh.nodes[0].register("asia-0", "asia")
    mesh.nodes[1].register("eu-0", "europe")
    mesh.everywhere("both are known", lambda node: len(node.clusters()) == 2)
    printed = ask(mesh.nodes[2], "view")
    assert printed.returncode == 0, printed.stderr
    assert re.search(r"asia.*#\s?1|#\s?1.*asia", printed.stdout, re.S) and "asia-0" in printed.stdout
    assert "europe" in printed.stdout and "eu-0" in printed.stdout
    as_json = ask(mesh.nodes[2], "view", "--json")
    assert as_json.returncode == 0 and "fleets" in json.loads(as_json.stdout)


def test_leave_stops_the_local_node(mesh):
    leaver = mesh.nodes[2]
    asked = ask(leaver, "leave")
    assert asked.returncode == 0, asked.stderr
    assert leaver.process.wait(10) == 0
    mesh.same_everywhere("it left", lambda node: node.members()[leaver.name], "left")


def test_forget_drops_a_dead_member(mesh):
    victim = mesh.nodes[2]
    alive = ask(mesh.nodes[0], "forget", victim.name)
    assert alive.returncode == 1 and victim.name in alive.stderr
    assert ask(mesh.nodes[0], "forget", "nobody").returncode == 1
    victim.kill()
    mesh.same_everywhere("it is dead", lambda node: node.members()[victim.name], "dead", within=30)
    assert ask(mesh.nodes[0], "forget", victim.name).returncode == 0
    mesh.everywhere("it is gone", lambda node: victim.name not in node.members())


def test_forget_cluster_drops_a_cluster_that_is_down(mesh):
    mesh.nodes[2].register("shop/1", "asia")
    mesh.nodes[2].register("shop/2", "asia")
    alive = ask(mesh.nodes[0], "forget-cluster", "shop/1")
    assert alive.returncode == 1 and "shop/1" in alive.stderr
    assert ask(mesh.nodes[0], "forget-cluster", "nobody").returncode == 1
    mesh.everywhere("both are down", lambda node: {c["status"] for c in node.full_clusters().values()} == {"down"})
    assert ask(mesh.nodes[0], "forget-cluster", "shop/1").returncode == 0
    mesh.everywhere("it is gone", lambda node: set(node.full_clusters()) == {"shop/2"})
    assert mesh.nodes[1].beat("shop/1").status_code == 404
    assert mesh.nodes[1].register("shop/3", "asia").json()["number"] == 3
    assert mesh.nodes[1].register("shop/1", "asia").json()["number"] == 1


def test_doctor_finds_nothing_in_a_healthy_mesh(mesh):
    mesh.nodes[0].register("asia-0", "asia")
    checked = ask(mesh.nodes[0], "doctor")
    assert checked.returncode == 0, checked.stdout + checked.stderr


def test_doctor_finds_a_dead_member_and_its_cluster(mesh):
    mesh.nodes[0].register("asia-0", "asia")
    mesh.nodes[2].kill()
    mesh.same_everywhere("it is dead", lambda n: n.members()["node-2"], "dead", within=30)
    mesh.same_everywhere("it is down", lambda n: n.names(), {"asia-0": "asia #1 down"})

    def named() -> bool:
        checked = ask(mesh.nodes[0], "doctor")
        assert checked.returncode == 1
        return "asia-0" in checked.stdout or "asia #1" in checked.stdout
    eventually("the cluster is named", named)


def test_doctor_finds_nodes_with_different_promises_to_bots(new_mesh):
    mesh = new_mesh(shard_secret="SECRET", max_shards=4)
    mesh.add()
    mesh.add(settings={"max_seconds": 30})
    mesh.wait_whole()

    def named() -> bool:
        checked = ask(mesh.nodes[0], "doctor")
        assert checked.returncode == 1
        return ("--max-seconds 30 --lease-grace 10 on node-1" in checked.stdout
                and "--max-seconds 60 --lease-grace 10 on node-0" in checked.stdout)
    eventually("both are named", named)
    mesh.nodes[1].terminate()
    mesh.nodes[1].settings["max_seconds"] = 60
    mesh.nodes[1].start()
    eventually("they agree", lambda: ask(mesh.nodes[0], "doctor").returncode == 0, within=20)


@pytest.mark.parametrize("name", ["members", "view", "doctor", "leave"])
def test_a_wrong_token_is_reported(agent, name):
    refused = ask(agent, name, token="wrong")
    assert refused.returncode == (3 if name == "doctor" else 1)
    assert "token" in (refused.stdout + refused.stderr).lower()
    assert agent.is_running


@pytest.mark.parametrize("name", ["members", "view", "doctor", "leave"])
def test_a_node_that_does_not_run_is_reported(name):
    port = free_port()
    refused = command(name, env={"ROLLCALL_HTTP": f"127.0.0.1:{port}"})
    assert refused.returncode == (3 if name == "doctor" else 1)
    assert str(port) in one_sentence(refused.stdout + refused.stderr)


def test_the_doctor_of_argus_accepts_a_node(mesh):
    """Runs `python -m argus.fleet doctor` for each node."""
    import sys
    mesh.nodes[0].register("asia-0", "asia")
    mesh.everywhere("it is known", lambda node: "asia-0" in node.clusters())
    for node in mesh.nodes:
        checked = subprocess.run(
            [sys.executable, "-m", "argus.fleet", "doctor", "--url", node.url, "--token", TOKEN,
             "--namespace", "discord"], capture_output=True, text=True, timeout=30, env=os.environ)
        if checked.returncode != 0:  # The cluster sends no heartbeats, so it may be down.
            assert "cluster(s) down" in checked.stdout and "[!!] GET" not in checked.stdout, checked.stdout
