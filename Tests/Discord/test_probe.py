"""scripts/probe-discord against the fake: each check holds, and differs when its rule is broken."""

import os
import re
import signal
import subprocess
import sys
from contextlib import ExitStack, closing

import judge
import pytest
from fakes import Fake
from planes import ROOT
from waiting import eventually

SCRIPT = ROOT / "scripts" / "probe-discord"
TOKEN = "a-token-of-the-usual-length.that-must.never-be-printed"
KIND = {"token": TOKEN, "guilds": 1, "identify_window_ms": 200, "count_lag_ms": 0}
# The broken rules, the settings, and the further checks that these settings make differ.
VARIANTS = {
    "kind": ("", {}, ""),
    "events": ("address order payloads no-history replies routing id-time main-address count", {"closes_on_ping": 4002},
               "pong ping-close"),
    "slow": ("delay resume", {"count_lag_ms": 600_000, "gateway_bot_limit": 1, "echoes_nonce": 0},
             "count route-limit nonce marks"),
    "sessions": ("two-sessions session-end late-identify guilds heartbeat", {"answers_pings": 0}, "pong"),
}


class Probe:
    def __init__(self, fake, *arguments, token=TOKEN):
        self.fake = fake
        self.process = subprocess.Popen(
            [sys.executable, SCRIPT, "--api", f"{fake.url}/api/v10", "--channel", "1", *arguments], text=True,
            env=os.environ | {"DISCORD_TOKEN": token}, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)

    def finish(self, answer=None):
        self.output = self.process.communicate(answer, timeout=150)[0]
        secrets = [TOKEN, *(each["session"] for each in self.fake.events() if "session" in each)]
        assert not any(each in self.output for each in [*secrets, "Traceback"]), self.output
        assert not self.count("limited") and self.count("identify") <= 20
        eventually("all connections are closed", lambda: not self.fake.live())
        return self.process.returncode

    def count(self, kind):
        return sum(each["event"] == kind for each in self.fake.events())

    def checks(self, result):
        return set(re.findall(rf"(?m)^(\S+)  .*  {result}\b", self.output))

    def close(self):
        self.process.kill()
        self.process.wait()


@pytest.fixture(scope="module")
def runs(tmp_path_factory):
    """The runs mostly wait, so they all start at once."""
    with ExitStack() as stack:
        def start(rules, settings):
            fake = Fake(tmp_path_factory.mktemp("probe"), broken=rules.split(), **KIND | settings)
            stack.callback(fake.close)
            return stack.enter_context(closing(Probe(fake, "--yes", "--quick")))
        yield {name: start(rules, settings) for name, (rules, settings, _) in VARIANTS.items()} | {
            "pace": start("", {"identify_window_ms": 600_000}),
            "posting": start("posting", {}), "deleting": start("deleting", {})}


def differences(variant):
    rules, _, further = VARIANTS[variant]
    return {*rules.split(), *further.split()}


@pytest.mark.usefixtures("runs")  # Here and below, only to use the time in which they wait.
def test_it_keeps_discords_pace_and_cleans_up_after_ctrl_c(new_fake, own):
    probe = own(Probe(new_fake(token=TOKEN, guilds=1), "--yes"))
    eventually("it has posted", lambda: probe.count("reply"), within=60)
    probe.process.send_signal(signal.SIGINT)
    assert probe.finish() == 130 and probe.count("reply") == probe.count("reply_deleted")
    assert 5.25 <= judge.smallest_distance(probe.fake.events()) < 60
    assert not probe.checks("differs") and "resume" in probe.checks("not checkable")


@pytest.mark.usefixtures("runs")
def test_it_refuses_bad_input_a_low_budget_and_a_real_bot(new_fake, own):
    fake = new_fake(**KIND, remaining=99)

    def refusal(*arguments, answer="y\n", **options):
        probe = own(Probe(fake, *arguments, **options))
        assert probe.finish(answer) == 2 and not probe.count("identify")
        return probe.output

    assert re.search(r"(?s)It will:.*Continue\?.*Nothing was sent", refusal(answer=""))
    assert "set DISCORD_TOKEN" in refusal(token="")
    assert "unrecognized" in refusal(TOKEN)
    assert "Copy Channel ID" in refusal("--channel", "general")
    assert "https://" in refusal("--api", fake.url.replace("http", "ftp"))
    assert fake.events() == []
    assert "not a valid bot token" in refusal(token=TOKEN + "x")
    assert "Check --channel" in refusal("--channel", "77")
    assert "only 99 identifies" in refusal()
    fake.control("set", json={"guilds": 11})
    assert "more than 10 guilds" in refusal()


def test_it_names_a_missing_package():
    done = subprocess.run([sys.executable, "-IS", SCRIPT], capture_output=True, text=True, timeout=30)
    assert done.returncode == 2 and "pip install aiohttp" in done.stderr


def test_every_check_holds_and_is_in_the_manual(runs):
    probe = runs["kind"]
    assert probe.finish() == 0, probe.output
    assert probe.checks("holds") == {"pace"}.union(*map(differences, VARIANTS))
    assert f"start {probe.count('identify')} gateway sessions" in probe.output
    assert f"post {probe.count('reply')} messages" in probe.output and probe.count("reply") == probe.count("reply_deleted")
    page = (ROOT / "docs/internals/assumptions.md").read_text()
    for word, result in (("yes", "holds"), ("no", "not checkable")):
        assert set(re.findall(rf"(?m)^\| `([a-z-]+)` .*\| {word}\b[^|]*\|$", page)) == probe.checks(result)


@pytest.mark.parametrize("variant", [name for name in VARIANTS if name != "kind"])
def test_exactly_the_broken_rules_differ(runs, variant):
    probe = runs[variant]
    assert (probe.finish(), probe.checks("differs")) == (1, differences(variant)), probe.output
    assert probe.count("reply") == probe.count("reply_deleted")


def test_it_stops_after_two_refused_identifies(runs):
    probe = runs["pace"]
    assert (probe.finish(), probe.checks("differs"), probe.count("refused")) == (2, {"pace"}, 2), probe.output


def test_it_removes_a_message_whose_post_seemed_to_fail(runs):
    probe = runs["posting"]
    assert probe.finish() == 2 and "got 502" in probe.output
    assert probe.count("reply") == probe.count("reply_deleted") == 1


def test_it_says_when_messages_are_left(runs):
    assert runs["deleting"].finish() == 2 and "Delete those that begin with" in runs["deleting"].output
