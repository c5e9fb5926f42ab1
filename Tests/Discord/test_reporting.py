"""What the beats of a real bot say. The sidecar is a stub that records them."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from fakes import PROGRAMS, BotProcess, Fake
from waiting import eventually

STARTING, CONNECTED, HUNG = ("starting", None), ("connected", None), ("hung", None)


class Stub:
    """Grants a shard, and accepts every beat, like a node that knows no gateway states."""

    def __init__(self, directory: Path, fake: Fake) -> None:
        self.fake, self.fault = fake, directory / "fault"
        self.run_seconds, self.order = 60, ""
        self._beats: dict[int, dict[str, Any]] = {}
        self.is_released = False
        stub = self

        arrivals: list[Any] = []

        class Server(ThreadingHTTPServer):
            def process_request(self, request: Any, client_address: Any) -> None:
                arrivals.append(request)
                super().process_request(request, client_address)

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                is_beat = self.path == "/beat"
                if is_beat and not stub.is_released:
                    body = self.rfile.read(int(self.headers["Content-Length"]))
                    stub._beats[arrivals.index(self.request)] = json.loads(body)
                stub.is_released |= self.path.startswith(("/disconnect", "/handover"))
                self.send_response(204 if is_beat else 200)
                self.send_header("Rollcall-Run-Seconds", str(stub.run_seconds))
                self.send_header("Rollcall-Switch", stub.order)
                self.end_headers()
                if self.path == "/connect":
                    self.wfile.write(b'{"shard_id": 0, "max_shards": 1, "session_id": "S", "sleep_duration": 0}')

            do_GET = do_POST

        self.server = Server(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        self.bot = BotProcess("bot", directory, fake.url, {
            "ROLLCALL_URL": f"http://127.0.0.1:{self.server.server_port}", "SECRET_KEY": "SECRET", "KIND": "package",
            "ROLLCALL_HANDOVER": "1", "FAULT": str(self.fault)}, program=PROGRAMS / "answering_bot.py")

    @property
    def beats(self) -> list[dict[str, Any]]:
        """In the order of their connections, because the threads that read them may overtake each other."""
        return [beat for _, beat in sorted(self._beats.copy().items())]

    def states(self) -> list[tuple[str, int | None]]:
        return [state for state, _ in groupby((beat["gateway_state"], beat.get("close_code")) for beat in self.beats)]

    def wait(self, state: tuple[str, int | None]) -> None:
        eventually(f"the bot says {state}", lambda: self.states()[-1] == state, within=20)

    def logs(self) -> str:
        return f"{self.beats}\n{self.bot.tail()}"


@pytest.fixture
def world(tmp_path: Path, new_fake: Callable[..., Fake]) -> Iterator[Stub]:
    stub = Stub(tmp_path, new_fake(guilds=1, heartbeat_ms=41_250))
    yield stub
    stub.bot.kill()
    stub.server.shutdown()
    stub.server.server_close()


@pytest.mark.parametrize(("settings", "code"), [({"token": "other"}, 4004), ({"required_shards": 2}, 4011)])
def test_the_last_beat_has_the_close_code(world: Stub, settings: dict[str, Any], code: int) -> None:
    world.fake.control("set", json=settings)
    world.bot.start()
    eventually("it frees the shard", lambda: world.is_released)
    assert world.states()[-1] == ("disconnected", code)


def test_neither_a_failed_resize_nor_a_planned_stop_is_a_disconnect(world: Stub) -> None:
    world.order = "unknown"  # Any order makes the bot beat every second.
    world.bot.start()
    world.wait(CONNECTED)
    world.fake.control("set", json={"shard_multiple": 3})
    world.order = "prepare 2"
    eventually("the second bot fails", lambda: "Cannot prepare" in world.bot.tail(200))
    assert world.bot.terminate() == 0
    assert world.states() == [STARTING, CONNECTED] and world.is_released


@pytest.mark.long
def test_a_bot_recovers_from_a_short_hang_and_frees_its_shard_in_a_long_one_even_without_a_404(world: Stub) -> None:
    world.run_seconds = 20
    world.bot.start()
    world.fake.control("talk", rate=5)
    for fault, state in [("", CONNECTED), ("hang", HUNG)] * 2:
        world.fault.write_text(fault)
        world.wait(state)
    eventually("it frees the shard", lambda: world.is_released and not world.fake.live(), within=15)
    assert world.states() == [STARTING, CONNECTED, HUNG, CONNECTED, HUNG] and world.beats[-1]["hung_seconds"] >= 10
    world.fault.unlink()
    eventually("it runs a shard again", world.fake.live)
