"""A real bot outlasts its node, a reboot and a cut (docs/fail-open.md). `benchmarks/run fixed` measures the same faults."""

from __future__ import annotations

import sys
import time

import judge
import networks
import pytest
import trustme
from fakes import PROGRAMS
from machines import WITNESS_APPLIES, Machines
from shards import SECRET
from waiting import eventually

pytestmark = pytest.mark.skipif(not networks.available(), reason="needs root and network namespaces")
long = pytest.mark.long

PAST_THE_LEASE = 14
"""A short lease and its grace last 12 s."""
DOUBLED_SECONDS_MAX = 15


@pytest.fixture
def new_stage(own, tmp_path):
    def make(hosts, **settings):
        stage = own(Machines(tmp_path, hosts, heartbeat_interval=2, **settings))
        for host in stage.hosts:
            host.node.profile = "local"
        return stage
    return make


def use_https(stage):
    """Gives each node a certificate. `exec` trusts only that of its own node."""
    for host in stage.hosts:
        authority, node = trustme.CA(), host.node
        made = authority.issue_cert("127.0.0.1", node.gossip_host, node.host)
        node.settings |= {"tls_certificate_file": stage.secret(f"{host.name}.pem", made.cert_chain_pems[0].bytes().decode()),
                          "tls_key_file": stage.secret(f"{host.name}.key", made.private_key_pem.bytes().decode())}
        node.session.verify = str(stage.secret(f"{host.name}-root.pem", authority.cert_pem.bytes().decode()))
        host.bot.environment["SSL_CERT_FILE"] = node.session.verify


def record(stage, host, address, node):
    """Listens on a host with the port and the certificate of a node. Returns a function that reads what has arrived."""
    files = [str(node.settings[key]) for key in ("tls_certificate_file", "tls_key_file") if key in node.settings]
    command = [sys.executable, str(PROGRAMS / "recording_server.py"), address, str(node.port), *files]
    log = stage.new_bot(None, name=f"recorder-{node.name}", prefix=host.node.prefix, command=command).start().log
    eventually("the recorder listens", lambda: "Listening" in log.read_text())
    return log.read_text


def leave_only_the_first_bot(stage):
    for host in stage.hosts:
        host.node.kill()
    for host in stage.hosts[1:]:
        host.bot.kill()


class Baseline:
    """The sessions of a healthy bot."""

    def __init__(self, stage):
        self.stage, self.hosts = stage, stage.wait_answers(after=4)  # Each lease has had a beat by then.
        self.since, self.sessions = time.monotonic(), stage.live()

    def check_after_a_lease(self):
        """Checks that the same sessions still answer, and have answered each message exactly once."""
        assert self.stage.wait_answers(after=PAST_THE_LEASE) == self.hosts
        count = len(self.stage.messages(self.since))
        eventually("each message has one answer", every=0.5,
                   probe=lambda: all(len(each.answers) == 1 for each in self.stage.messages(self.since)[:count]))
        assert self.stage.live() == self.sessions
        assert judge.identifies(self.stage.fake.events(self.since)) == 0


def test_without_the_only_node_the_bot_answers_and_is_restarted_after_a_crash(new_stage):
    stage = new_stage(1).start()
    (host,), baseline = stage.hosts, Baseline(stage)
    host.stop_node()
    baseline.check_after_a_lease()
    host.crash_program()
    stage.wait_answers()
    assert judge.identifies(stage.fake.events(baseline.since)) == 1


@long
def test_the_only_node_leaves_the_session_alone_when_it_returns(new_stage):
    stage = new_stage(1).start()
    (host,), baseline = stage.hosts, Baseline(stage)
    host.stop_node()
    baseline.check_after_a_lease()
    host.start_node()
    eventually("the node renews the lease", lambda: "renews the leases again" in host.bot.log.read_text(), within=30)
    baseline.check_after_a_lease()


@pytest.mark.parametrize("scheme", ["http", pytest.param("https", marks=long)])
def test_exec_uses_another_node_while_its_own_is_stopped(new_stage, scheme):
    stage = new_stage(3, without_majority="stop")  # The witness would also keep the bot running.
    if scheme == "https":
        use_https(stage)
    baseline = Baseline(stage.start())
    host = next(host for host in stage.hosts if host.node is stage.coordinator())
    host.stop_node()
    baseline.check_after_a_lease()
    assert "Using the node at" in host.bot.log.read_text()


@pytest.mark.parametrize("scheme", ["http", pytest.param("https", marks=long)])
def test_a_server_without_the_group_key_never_gets_the_secret(new_stage, scheme):
    stage = new_stage(3)
    if scheme == "https":
        use_https(stage)
    leave_only_the_first_bot(stage.start())
    records = [record(stage, host, host.node.gossip_host, host.node) for host in stage.hosts[1:]]
    eventually("exec has tried both twice", lambda: all(read().count("Client") >= 2 for read in records), within=30)
    for read in records:
        assert SECRET not in read()
        assert "HTTP" not in read(), "exec has fallen back to plain HTTP"


@long
def test_a_node_that_binds_only_loopback_is_not_offered(new_stage):
    stage = new_stage(3)
    first, hidden, public = stage.hosts
    hidden.node.bind = "127.0.0.1"
    at_loopback = record(stage, first, "127.0.0.1", hidden.node)
    leave_only_the_first_bot(stage.start())
    at_public = record(stage, public, public.node.gossip_host, public.node)
    eventually("exec has gone through its addresses repeatedly", lambda: at_public().count("Client") >= 4, within=40)
    assert "Client" not in at_loopback()


@pytest.mark.parametrize("hosts", [1, pytest.param(3, marks=long)])
def test_a_rebooted_host_does_not_wait_for_its_former_leases(new_stage, hosts):
    stage = new_stage(hosts, failover="standard", max_seconds=600).start()
    before, since = stage.wait_answers(), time.monotonic()
    stage.hosts[-1].power_off()
    stage.hosts[-1].power_on()
    assert stage.wait_answers() == before
    assert judge.identifies(stage.fake.events(since)) == 1


def cut_all(stage):
    stage.allow_witness().start().wait_witness()
    baseline = Baseline(stage)
    for host in stage.hosts:
        host.cut()
    baseline.check_after_a_lease()
    return baseline


def test_hosts_that_lose_each_other_keep_their_sessions(new_stage):
    baseline = cut_all(stage := new_stage(3))
    stage.mesh.heal()
    stage.mesh.wait_voters(3)
    baseline.check_after_a_lease()


@long
def test_a_host_that_is_cut_off_closes_its_gate_at_the_takeover(new_stage):
    # With all hosts cut off at first, the last one has certainly outlived its lease when the takeover comes.
    baseline = cut_all(stage := new_stage(3))
    *majority, lone = stage.hosts
    for host in majority:
        host.heal()
    takeover = eventually("another host identifies", within=60, every=0.5,
                          probe=lambda: judge.lives(stage.fake.events(baseline.since))[0])
    assert baseline.hosts[takeover.shard] is lone
    stage.wait_answers(after=DOUBLED_SECONDS_MAX + 3)
    late = stage.messages(takeover.begin + DOUBLED_SECONDS_MAX)
    assert {host for message in late for host, _ in message.answers} == set(majority)


@long
@pytest.mark.parametrize("has_token", [True, False], ids=["with a token", "without"])
def test_doctor_says_whether_the_witness_applies(new_stage, has_token):
    stage = new_stage(3)
    if not has_token:
        for host in stage.hosts:
            del host.bot.environment["DISCORD_TOKEN"]
    said = stage.allow_witness().start().hosts[0].wait_doctor(WITNESS_APPLIES if has_token else "Set DISCORD_TOKEN")
    assert (WITNESS_APPLIES in said, "would stop without a majority" in said) == (has_token, not has_token)
