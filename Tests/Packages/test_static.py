"""The static executable needs no library of its host, and loads none."""

from __future__ import annotations

import platform
import shutil
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest
from debian import run
from empty_root import EmptyRoot
from waiting import eventually

MUSL_BOT = """
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
int main(void) {
    dprintf(1, "musl runs shard %s of %s\\n", getenv("SHARD_ID"), getenv("SHARD_COUNT"));
    return pause();
}
"""
HTTPS_SERVER = """
import http.server, ssl, sys
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(*sys.argv[1:])
server = http.server.HTTPServer(("127.0.0.1", 443), http.server.BaseHTTPRequestHandler)
server.socket = context.wrap_socket(server.socket, server_side=True)
print("listening", flush=True)
server.serve_forever()
"""
DISCORD = {"ROLLCALL_DISCORD_URL": "https://service.test/api/v10", "DISCORD_TOKEN": "fake-token"}


@pytest.fixture(scope="session")
def unpacked(package, tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("tarball")
    run("tar", "--extract", "--strip-components=1", f"--file={package('-linux-*.tar.gz')}", cwd=folder)
    return folder


@pytest.fixture
def root(own, unpacked, tmp_path) -> EmptyRoot:
    return own(EmptyRoot(tmp_path / "root", unpacked / "member-agent"))


@pytest.fixture(params=["no nsswitch.conf", "other modules"])
def any_root(root, request) -> EmptyRoot:
    """Also a root whose nsswitch.conf names only a module that crashes the process that loads it."""
    if request.param == "other modules":
        root.write("etc/nsswitch.conf", "hosts: crash\npasswd: crash\ngroup: crash\n")
        (root.path / "lib").mkdir()
        run("gcc", "-shared", "-nostdlib", "-xc", "-", "-o", root.path / "lib/libnss_crash.so.2",
            input="__attribute__((constructor)) static void crash(void) { __builtin_trap(); }")
    return root


@pytest.fixture
def certificate(root) -> str:
    """A self-signed certificate for service.test, which is also in /cert.pem, with /key.pem."""
    root.write("etc/hosts", "127.0.0.1 service.test\n")
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test",
        "-addext", "subjectAltName=DNS:service.test", "-keyout", "key.pem", "-out", "cert.pem", cwd=root.path)
    shutil.chown(root.path / "key.pem", 10001)
    return (root.path / "cert.pem").read_text()


def test_it_is_static_and_hardened(unpacked):
    headers = run("readelf", "--segments", "--dynamic", "--wide", unpacked / "member-agent").stdout
    assert "INTERP" not in headers and "NEEDED" not in headers and "RWE" not in headers
    assert "PIE" in headers and "GNU_RELRO" in headers and "GNU_EH_FRAME" in headers


def test_all_packages_have_the_same_executable_and_notices(unpacked, package):
    notices = (unpacked / "copyright").read_text()
    for words in ("apt-get source glibc=", "GNU LESSER GENERAL PUBLIC LICENSE", "GCC RUNTIME LIBRARY EXCEPTION",
                  "libsodium=", "sqlite3=", "zlib=", "swift-nio/NOTICE.txt", "Version 2.0, January 2004"):
        assert words in notices
    with zipfile.ZipFile(package("_agent-*.whl")) as wheel, tarfile.open(package("-agent-*.tgz")) as npm:
        for name in ("member-agent", "copyright"):
            [in_wheel] = [it for it in wheel.namelist() if it.endswith(f"/{name}")]
            copies = {wheel.read(in_wheel), npm.extractfile(f"package/{name}").read(), (unpacked / name).read_bytes()}
            assert len(copies) == 1


def test_nodes_find_each_other_by_the_hosts_file_and_by_dns(any_root):
    root = any_root
    root.write("etc/hosts", "127.0.0.11 file.test\n")
    root.write("etc/resolv.conf", "nameserver 127.0.0.1\n")
    root.start([*root.beside, "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                "--local=/test/", "--host-record=dns.test,127.0.0.11"])
    key = run(*root.agent("keygen")).stdout.strip()
    for i, join in enumerate(("", "--join file.test:9189", "--join dns.test:9189"), 11):
        addresses = f"--gossip 127.0.0.{i}:9189 --http 127.0.0.{i}:9190"
        root.start(root.agent(f"run --name n{i} --state-dir /tmp/{i} {addresses} {join}", ROLLCALL_GROUP_KEY=key))
    eventually("they are a mesh", lambda: "All 3 nodes are alive." in root.ask("members --state-dir /tmp/11"), within=20)


def test_init_finds_the_user_of_the_service(any_root):
    any_root.write("etc/passwd", "rollcall:x:321:321::/:/sbin/nologin\n")
    run(*any_root.agent("init --yes --no-start --address 127.0.0.1", user=0, SUDO_USER="unknown"))
    assert (any_root.path / "etc/rollcall/token").stat().st_uid == 321


@pytest.mark.parametrize("place", ["etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt", "SSL_CERT_FILE"])
def test_it_trusts_the_root_certificates_of_alpine_debian_fedora_or_the_variable(root, certificate, place):
    root.write(place, certificate)
    variables = {place: f"/{place}"} if place == "SSL_CERT_FILE" else {}
    root.start([*root.beside, sys.executable, "-c", HTTPS_SERVER, f"{root.path}/cert.pem", f"{root.path}/key.pem"])
    eventually("the server listens", lambda: "listening" in root.logs())
    root.start(root.agent("start -- /member-agent version", **DISCORD, **variables))
    eventually("the request arrives", lambda: '"GET /api/v10/gateway/bot' in root.logs())


def test_it_says_that_root_certificates_are_missing(root, certificate):
    root.start([*root.beside, sys.executable, "-c", HTTPS_SERVER, f"{root.path}/cert.pem", f"{root.path}/key.pem"])
    root.start(root.agent("start -- /member-agent version", **DISCORD))
    eventually("it says so", lambda: "install ca-certificates" in root.logs())


def test_it_serves_https_and_refuses_an_unknown_authority(root, certificate):
    (root.path / "etc/ssl/certs").mkdir(parents=True)
    root.start(root.agent("run --tls-certificate-file /cert.pem --tls-key-file /key.pem", ROLLCALL_TOKEN="secret"))
    members = "members --http https://service.test:9190 --token secret"
    eventually("it answers", lambda: "alive" in root.ask(members, SSL_CERT_FILE="/cert.pem"))
    assert "refuses its certificate" in root.ask(members)


def test_exec_runs_a_program_that_is_linked_against_musl(root):
    (root.path / "lib").mkdir()
    shutil.copy(f"/lib/ld-musl-{platform.machine()}.so.1", root.path / "lib")
    run("musl-gcc", "-xc", "-", "-o", root.path / "bot", input=MUSL_BOT)
    root.start(root.agent("run --max-shards 1", SECRET_KEY="secret"))
    eventually("the node runs", lambda: "alive" in root.ask("members"))
    runner = root.start(root.agent("exec --processes auto -- /bot", SECRET_KEY="secret"))
    eventually("the program runs", lambda: "musl runs shard 0 of 1" in root.logs(), within=30)
    runner.terminate()
    assert runner.wait(90) == 0
