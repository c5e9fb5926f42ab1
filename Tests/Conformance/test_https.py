"""HTTPS: a real certificate authority, and certificates that are renewed while the node runs."""

from __future__ import annotations

import datetime
import re
import subprocess
import sys
from pathlib import Path

import pytest
import requests
import trustme

from planes import TOKEN, Node, agent_binary, clean_environment
from test_command_line import command, one_sentence
from waiting import eventually, throughout


class Authority:
    """Writes certificates for 127.0.0.1 into a directory."""

    def __init__(self, directory):
        self.ca = trustme.CA()
        self.root = directory / "root.pem"
        self.ca.cert_pem.write_to_path(str(self.root))

    def issue(self, settings, days: float = 90):
        now = datetime.datetime.now(datetime.UTC)
        made = self.ca.issue_cert("127.0.0.1", not_before=now - datetime.timedelta(days=30),
                                  not_after=now + datetime.timedelta(days=days))
        settings["tls_certificate_file"].write_bytes(b"".join(pem.bytes() for pem in made.cert_chain_pems))
        settings["tls_key_file"].write_bytes(made.private_key_pem.bytes())
        settings["tls_key_file"].chmod(0o600)
        return self


@pytest.fixture
def files(tmp_path):
    return {"tls_certificate_file": tmp_path / "server.pem", "tls_key_file": tmp_path / "server.key"}


@pytest.fixture
def node(tmp_path, files):
    authority = Authority(tmp_path).issue(files)
    node = Node("secure", tmp_path / "node", {"token": TOKEN} | files)
    node.session.verify = str(authority.root)
    node.start()
    yield node
    node.close()


def said(node: Node, *arguments: str, **env: str) -> subprocess.CompletedProcess[str]:
    return command(*arguments, env={"ROLLCALL_STATE_DIR": str(node.state_dir)} | env)


def test_clients_and_commands_speak_https(node, files):
    assert node.register("a", "asia").json()["number"] == 1
    argus = subprocess.run(
        [sys.executable, "-m", "argus.fleet", "doctor", "--url", node.url, "--token", TOKEN],
        env=clean_environment({"SSL_CERT_FILE": str(node.session.verify)}), capture_output=True, text=True, timeout=30)
    assert "[ok] GET /api/fleet/view -> 200" in argus.stdout, argus.stdout + argus.stderr
    assert "secure" in said(node, "members").stdout
    page = node.session.get(f"{node.url}/?token={TOKEN}", allow_redirects=False)
    assert "; Secure" in page.headers["Set-Cookie"]
    # The answer to a request that is refused early arrives whole, although the client still sends.
    assert node.post("/fleet/register", b"x" * (8 << 20)).status_code == 413


def test_a_command_elsewhere_checks_the_certificate(node):
    elsewhere = {"ROLLCALL_STATE_DIR": "/absent", "ROLLCALL_TOKEN": TOKEN}
    address = f"{node.host}:{node.port}"
    assert "https://" in one_sentence(command("members", "--http", address, env=elsewhere).stderr)
    refused = command("members", "--http", f"https://{address}", env=elsewhere)
    assert refused.returncode == 1 and "certificate" in one_sentence(refused.stderr).lower()
    trusting = elsewhere | {"SSL_CERT_FILE": str(node.session.verify)}
    assert "secure" in command("members", "--http", f"https://{address}", env=trusting).stdout


def test_a_command_names_a_missing_file_of_authorities(node):
    refused = command("members", "--http", node.url, env={"ROLLCALL_STATE_DIR": "/absent", "SSL_CERT_FILE": "/absent.pem"})
    assert refused.returncode == 1 and "or those in /absent.pem" in one_sentence(refused.stderr)


@pytest.mark.long
def test_the_memory_of_exec_does_not_grow_with_its_requests(own, tmp_path, files):
    authority = Authority(tmp_path).issue(files)
    settings = {"token": TOKEN, "max_shards": 8, "max_concurrency": 8, "failover": "fast"}
    node = own(Node("secure", tmp_path / "node", settings | files))
    node.session.verify = str(authority.root)
    node.start()
    environment = {"ROLLCALL_STATE_DIR": "/absent", "ROLLCALL_SHARD_SECRET": TOKEN, "SSL_CERT_FILE": str(authority.root)}
    with subprocess.Popen([agent_binary(), "exec", "--http", node.url, "--processes", "auto", "--", "sleep", "600"],
                          env=clean_environment(environment)) as runner:
        try:
            eventually("it has all shards", lambda: len(node.native("/v1/shards")["applications"][0]["rows"]) == 8)
            status = Path(f"/proc/{runner.pid}/status")
            throughout("it needs under 150 MiB", seconds=15,
                       probe=lambda: int(re.search(r"RssAnon:\s+(\d+)", status.read_text())[1]) < 150 << 10)
        finally:
            runner.terminate()


def test_a_renewed_certificate_is_used_without_a_restart(node, files, tmp_path):
    assert "certificate" not in said(node, "doctor").stdout
    (tmp_path / "new").mkdir()
    new = Authority(tmp_path / "new").issue(files, days=3)

    def is_served() -> bool:
        return requests.get(f"{node.url}/healthz", verify=str(new.root), timeout=5).ok
    eventually("the new certificate is served", is_served, within=20)
    eventually("doctor warns", lambda: f"HTTPS of node {node.name} expires within" in said(node, "doctor").stdout)
    assert 'rollcall_problem{kind="certificate"' in requests.get(
        f"{node.url}/metrics", verify=str(new.root), headers={"Authorization": f"Bearer {TOKEN}"}, timeout=5).text
    files["tls_key_file"].write_text("no key")
    eventually("the log says what is wrong", lambda: "has no private key" in node.tail(), within=30)
    assert is_served()


@pytest.mark.parametrize("broken, complaint", [
    ("tls_key_file", "no private key"), ("tls_certificate_file", "no certificate"), (None, "does not belong to")])
def test_a_wrong_file_is_named_at_the_start(tmp_path, files, broken, complaint):
    Authority(tmp_path).issue(files)
    if broken:
        files[broken].write_text("nothing")
    else:
        key = files["tls_key_file"].read_bytes()
        Authority(tmp_path).issue(files)
        files["tls_key_file"].write_bytes(key)
    ran = command("run", "--state-dir", str(tmp_path / "state"), "--http", "127.0.0.1:0", "--gossip", "127.0.0.1:0",
                  "--tls-certificate-file", str(files["tls_certificate_file"]), "--tls-key-file", str(files["tls_key_file"]))
    assert ran.returncode == 1 and complaint in one_sentence(ran.stderr)
    assert not (tmp_path / "state").exists()
