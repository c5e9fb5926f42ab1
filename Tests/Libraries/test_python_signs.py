"""Real Python libraries give and read signs. The test takes the place of `exec`, and of the other process."""

import contextlib
import itertools
import json
import re
import socket
import tempfile
import threading
import time

import pytest
import requests
from channels import accept_channel
from library_pool import ADAPTER_VARIABLES, PYTHON_LIBRARIES, TOKEN, bot_command
from stage import Stage
from waiting import eventually

RANK = 71
MARK = re.compile("rc000000001z[0-9a-z]{13}")


def channel_of(guild):
    return (720_720_000 + guild << 22) + 1


class Scene:
    """The bot has shards 0 and 1 of 3."""

    def __init__(self, stage, library, folder, program="signing_bot.py", **variables):
        self.fake, self.lines, self._numbers = stage.fake, [], itertools.count(1)
        # pytest's own directories can be too long for the address of a socket.
        with tempfile.TemporaryDirectory() as short, socket.create_server(f"{short}/s", family=socket.AF_UNIX) as server:
            self.bot = stage.new_bot(
                None, command=bot_command(library, "sharded", program), SHARDS="[0,1]", SHARD_COUNT="3",
                ROLLCALL_EXEC="1", ROLLCALL_CHANNEL=f"{short}/s", FOLDER=str(folder), **ADAPTER_VARIABLES,
                **variables).start()
            server.settimeout(60)
            self._socket = accept_channel(server)
        threading.Thread(target=self._serve, daemon=True).start()
        eventually("the bot has loaded", lambda: 0 in self.said("loading", "guilds"), within=60)

    def _serve(self):
        with contextlib.suppress(ConnectionError), self._socket, self._socket.makefile() as lines:
            for line in map(json.loads, lines):
                self.lines.append(line)
                if line["type"] == "hello":
                    self.tell("welcome")
                elif line["type"] == "identify":
                    self.tell("turn", shard=line["shard"], until=(time.time() + 60) * 1000)

    def tell(self, kind, **fields):
        self._socket.sendall(json.dumps({"type": kind, **fields}).encode() + b"\n")

    def said(self, kind, field):
        return [line[field] for line in self.lines if line["type"] == kind]

    def lease(self, milliseconds=600_000, **fields):
        before = len(self.said("clock", "time"))
        self.tell("lease", until=time.time() * 1000 + milliseconds, milliseconds=milliseconds, **fields)
        self.tell("clock")
        eventually("the lease applies", lambda: len(self.said("clock", "time")) > before)

    def send(self, text="", kind="message", guild=0):
        self.fake.control("set", json={"message_prefix": f"{text} "})
        self.fake.control("send", kind=kind, guild=guild)
        return next(self._numbers)

    def results(self, number):
        return re.findall(rf"Result {number}: (.*)\n", self.bot.log.read_text())

    def result(self, number):
        eventually(f"event {number} is handled", lambda: self.results(number))
        return self.results(number)[0]

    def nonce(self, *text, **event):
        return self.result(self.send(*text, **event))

    def post(self, path, **body):
        assert requests.post(self.fake.url + path, json=body, headers={"Authorization": f"Bot {TOKEN}"}, timeout=30).ok

    def logged(self, kind, number):
        return [each["at"] for each in self.fake.events() if each["event"] == kind and each["id"] == number]


@pytest.fixture(params=[name if name == "discord.py" else pytest.param(name, marks=pytest.mark.long)
                        for name in PYTHON_LIBRARIES])
def scene(request, own, tmp_path):
    fake = {"guilds": 6, "token": TOKEN, "strict": True, "acknowledge_ms": 600_000, "second_answer_code": 40060,
            "disorder_ms": 0, "identify_window_ms": 0, "route_limit": 100}
    return Scene(own(Stage(tmp_path, nodes=0, fake=fake)), request.param, tmp_path)


def test_it_marks_messages_where_it_handles_events_and_gives_way_to_a_higher_mark(scene):
    assert scene.said("hello", "signs") == [True]
    assert not MARK.match(scene.nonce())
    scene.lease(rank=RANK)
    marks = [scene.nonce(), scene.nonce("file"), scene.nonce(kind="thread_message"), scene.nonce(kind="direct_message"),
             scene.nonce(f"to {channel_of(4)}")]
    assert all(map(MARK.fullmatch, marks)) and len(set(marks)) == len(marks), marks
    for number in map(scene.send, ["chosen", "chosen file"]):
        assert scene.result(number) == str(number)
    assert not MARK.match(scene.nonce(f"to {channel_of(2)}"))
    for text in ("forged", "forged file", f"to {channel_of(2)} forged"):
        assert scene.nonce(text) == "rx0000000020" + "a" * 13

    scene.lease(0, rank=RANK, alone=True)
    kept, left = scene.send(guild=0), scene.send(guild=1)
    scene.post(f"/channels/{channel_of(0)}/messages", nonce="rc000000001y" + "a" * 13)
    scene.post(f"/channels/{channel_of(1)}/messages", nonce="rc0000000020" + "a" * 13)
    eventually("it gives way while it holds events", lambda: scene.said("doubled", "shard"))
    scene.lease(rank=RANK, alone=True)
    later = scene.send(guild=1)
    assert MARK.match(scene.result(kept)) and not MARK.match(scene.nonce(f"to {channel_of(1)}"))
    scene.lease(rank=RANK)
    assert MARK.match(scene.nonce(guild=1))
    assert not scene.results(left) and not scene.results(later) and scene.said("doubled", "shard") == [1]

    scene.fake.control("stall")
    scene.fake.control("op7", shard=1)
    eventually("shard 1 is disconnected", lambda: "disconnected" in scene.said("state", "state"))
    assert not MARK.match(scene.nonce(f"to {channel_of(1)}"))


def test_it_gives_way_after_two_lost_races(scene, tmp_path):
    scene.lease(rank=RANK, alone=True)
    for number in (1, 2, 3):
        (tmp_path / f"hold-token-{number}").touch()
        scene.send(kind="interaction", guild=1)
    eventually("the handlers run", lambda: "Got token-3." in scene.bot.log.read_text())
    for number in (1, 2):
        scene.post(f"/interactions/{number}/token-{number}/callback", type=5)
    for number, doubled in ((1, []), (2, [1]), (3, [1])):
        (tmp_path / f"hold-token-{number}").unlink()
        assert scene.result(number) == "40060"
        scene.lease(rank=RANK, alone=True)
        assert scene.said("doubled", "shard") == doubled
    scene.lease(rank=RANK)
    assert not scene.logged("acknowledged", 3)
    assert scene.result(scene.send(kind="interaction", guild=1)) == "ok"


@pytest.mark.long
def test_a_retry_keeps_its_mark(scene):
    scene.lease(rank=RANK)
    scene.fake.control("set", json={"failed_posts": 1})
    mark = scene.nonce()
    assert MARK.match(mark) and [each["nonce"] for each in scene.fake.events() if each["event"] == "failed_post"] == [mark]
