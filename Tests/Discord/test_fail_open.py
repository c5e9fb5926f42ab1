"""A real bot outlasts its node, a reboot and a cut (docs/internals/fail-open.md).
`benchmarks/run fixed` measures the same faults."""

from __future__ import annotations

import subprocess
import sys
import time

import judge
import networks
import pytest
import trustme
from fakes import PROGRAMS
from goals import goal
from library_pool import interpreter
from machines import RATE, Machines
from planes import ROOT
from shards import SECRET
from waiting import BUSY, eventually

pytestmark = pytest.mark.skipif(not networks.available(), reason="needs root and network namespaces")
long = pytest.mark.long

PAST_THE_LEASE = 14
"""A short lease and its grace last 12 s."""
DOUBLED_SECONDS_MAX = 2
"""After the first sign."""
RUNS_ON = "Without a majority, the bot runs on until it sees a successor answer."
RELEASE_WITHOUT_SIGNS = "17b0c1f8"
"""The commit of 0.6.0."""


@pytest.fixture(params=["discord.py", "discord.js"])
def library(request):
    interpreter(request.param)  # Skips the test if the library is missing.
    return request.param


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
    stage.start().hosts[0].wait_doctor(RUNS_ON)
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


def heal(stage):
    """Returns the host of each shard, once the bot is ready for the next cut."""
    stage.mesh.heal()
    stage.mesh.wait_voters(3)
    stage.wait_pool(stage.shard_count, within=60)
    stage.hosts[0].wait_doctor(RUNS_ON)
    return stage.wait_answers(after=4)


def doubled(messages):
    return [message for message in messages if len(message.answers) > 1]


def wait_successor(stage, lone, shard, since):
    """Returns the time of the first answer from another host."""
    return eventually(f"another host answers on shard {shard}", within=60, every=0.5, probe=lambda: min(
        at for each in stage.messages(since) if each.shard == shard for host, at in each.answers if host is not lone))


def wait_lost_race(stage, lone, shard, since):
    """Returns the time of the second in a row. The fake gives half of the losers 10062, which is no sign."""
    def second():
        events = stage.fake.events(since)
        ids = {each["id"] for each in events if each["event"] == "interaction" and each["guild"] == shard}
        own = [each for each in events if each.get("remote") == lone.node.host and each.get("id") in ids]
        won = max((each["id"] for each in own if each["event"] == "acknowledged"), default=0)
        lost = [each["at"] for each in own if each.get("code") == 40060 and each["id"] > won]
        return lost[1:] and lost[1]
    return eventually(f"{lone.name} loses two races on shard {shard}", second, within=60, every=0.5)


@long
def test_without_a_majority_the_bot_outlasts_a_crash_and_an_invalid_session(new_stage, library):
    baseline = cut_all(stage := new_stage(3, library=library))
    for _ in range(2):
        since = time.monotonic()
        baseline.hosts[0].crash_program()
        stage.fake.control("op9", shard=1)
        assert stage.wait_answers(after=1) == baseline.hosts
        assert sorted(life.shard for life in stage.live() if life.begin > since) == [0, 1]
        assert judge.identifies(stage.fake.events(since)) == 2
    heal(stage)
    assert not doubled(stage.messages(baseline.since))


@long
def test_hosts_that_reboot_without_their_network_start_their_clusters(new_stage, library):
    stage = new_stage(3, library=library).start()
    holders = heal(stage)
    for _ in range(2):
        for host in stage.hosts:
            host.cut()
        for host in stage.hosts:
            host.power_off()
        since = time.monotonic()
        for host in stage.hosts:
            host.power_on()
        assert stage.wait_answers() == holders
        assert judge.identifies(stage.fake.events(since)) == 3
        assert all(life.begin - since >= 20 for life in stage.live() if life.begin > since), "it must wait for a majority"
        assert not doubled(stage.messages(since))
    heal(stage)
    Baseline(stage).check_after_a_lease()


@pytest.mark.goals
@long
@pytest.mark.parametrize(("kind", "wait_sign"), [("message", wait_successor), ("interaction", wait_lost_race)],
                         ids=["replies", "commands"])
def test_a_host_that_is_cut_off_answers_until_the_first_sign(new_stage, library, kind, wait_sign):
    stage = new_stage(3, library=library).start(kind)
    for _ in range(2):
        holders = heal(stage)
        lone, since = holders[0], time.monotonic()
        lone.cut()
        signs = {shard: wait_sign(stage, lone, shard, since) for shard, host in holders.items() if host is lone}
        until = time.monotonic() + DOUBLED_SECONDS_MAX + 3
        assert lone not in stage.wait_answers(after=BUSY * DOUBLED_SECONDS_MAX + 2).values()
        messages = [each for each in stage.messages(since) if each.sent_at < until]
        assert all(each.shard in signs for each in doubled(messages))
        goal("seconds of doubled answers after the first sign", at_most=DOUBLED_SECONDS_MAX,
             value=max((each.sent_at - signs[each.shard] for each in doubled(messages)), default=0))
        goal("seconds in which a shard was dark", sum(not each.answers for each in messages) / RATE / len(signs), at_most=1)
    assert not any("DiscordAPIError" in host.bot.log.read_text() for host in stage.hosts), "discord.js has crashed"


@long
def test_with_an_adapter_without_signs_doctor_says_so_and_nothing_doubles(new_stage, library, tmp_path):
    if subprocess.run(["git", "cat-file", "-e", RELEASE_WITHOUT_SIGNS], cwd=ROOT, timeout=60).returncode:
        pytest.skip(f"needs a clone with the commit {RELEASE_WITHOUT_SIGNS}")
    archive = subprocess.check_output(["git", "archive", RELEASE_WITHOUT_SIGNS, "clients"], cwd=ROOT, timeout=60)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True, timeout=60)
    stage = new_stage(3, library=library)
    lone, _, old = stage.hosts
    old.use_adapters(tmp_path)
    stage.start()
    said = lone.wait_doctor(f"An exec or adapter at {old.node.name} is too old for the witness")
    assert "would stop without a majority" in said and RUNS_ON not in said
    baseline = Baseline(stage)
    lone.cut()
    assert lone not in stage.wait_answers(after=PAST_THE_LEASE).values()
    stage.wait_answers(after=5)
    assert "The lease has run out" in lone.bot.log.read_text()
    assert not doubled(stage.messages(baseline.since))
