"""When the adapters send `doubled`. The test takes the place of `exec`, to see each line of the channel."""

from __future__ import annotations

import contextlib
import json
import re
import shutil
import socketserver
import subprocess
import sys
import tempfile
import threading
import time

import pytest
import requests
from library_pool import ADAPTER_VARIABLES, ADAPTERS, PYTHON_LIBRARIES, TOKEN, bot_command
from stage import Stage
from waiting import eventually


class Channel(socketserver.StreamRequestHandler):
    def handle(self):
        with contextlib.suppress(ConnectionError):
            for message in map(json.loads, self.rfile):
                self.server.types.append(message["type"])
                turn = {"type": "turn", "shard": 0, "until": (time.time() + 60) * 1000}
                if answer := {"hello": {"type": "welcome"}, "identify": turn}.get(message["type"]):
                    self.wfile.write(json.dumps(answer).encode() + b"\n")


@pytest.fixture
def channel():
    # pytest's own directories can be too long for the address of a socket.
    with tempfile.TemporaryDirectory() as folder, socketserver.ThreadingUnixStreamServer(f"{folder}/s", Channel) as server:
        server.types = []
        threading.Thread(target=server.serve_forever).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("library", [
    name if name in ("discord.py", "discord.js") else pytest.param(name, marks=pytest.mark.long)
    for name in [*PYTHON_LIBRARIES, "discord.js"]])
@pytest.mark.parametrize(("code", "reports"), [(40060, 1), pytest.param(10062, 0, marks=pytest.mark.long)])
def test_only_an_answer_of_another_process_is_reported(channel, own, tmp_path, library, code, reports):
    """10062 also means that the answer came too late, so it is no sign of another process."""
    stage = own(Stage(tmp_path, nodes=0, fake={"guilds": 2, "token": TOKEN, "strict": True, "acknowledge_ms": 600_000,
                                               "second_answer_code": code}))
    bot = stage.new_bot(None, command=bot_command(library), ANSWER_TWICE="1", SHARDS="[0]", SHARD_COUNT="1",
                        ROLLCALL_EXEC="1", ROLLCALL_CHANNEL=channel.server_address, **ADAPTER_VARIABLES).start()
    eventually("the bot is ready", lambda: "is ready" in bot.log.read_text(), within=40)

    def wait_answers(*expected):
        eventually(f"the bot sees {expected}", lambda: tuple(re.findall("Answers: (.*)", bot.log.read_text())) == expected)

    stage.fake.control("send", kind="interaction")
    wait_answers(f"ok {code}")
    assert "doubled" not in channel.types

    bot.pause()
    stage.fake.control("send", kind="interaction")
    assert requests.post(f"{stage.fake.url}/interactions/2/token-2/callback", json={"type": 5}, timeout=30).ok
    bot.resume()
    wait_answers(f"ok {code}", f"{code} {code}")
    bot.kill()
    channel.shutdown()
    channel.server_close()  # Waits until all lines are read.
    assert channel.types.count("doubled") == reports


# Both programs take rounds of attempts that run at once. An attempt is an interaction's id and the error code that it gets.
PYTHON = """
import asyncio, json, sys, types, aiohttp
from rollcall_adapters.answers import watch_answers

async def send(session, method, url, code):
    if code == "timeout":
        raise TimeoutError
    return types.SimpleNamespace(status=400 if code else 204, json=lambda: asyncio.sleep(0, {"code": code}))

async def main():
    aiohttp.ClientSession._request = send
    watch_answers(lambda: print("doubled"))
    for attempts in json.load(sys.stdin):
        await asyncio.gather(*(aiohttp.ClientSession._request(None, "POST", f"/interactions/{id}/t/callback", code=code)
                               for id, code in attempts), return_exceptions=True)

asyncio.run(main())
"""
JAVASCRIPT = """
const options = { makeRequest: async (url, { code }) => {
  if (code === "timeout") throw new Error(code);
  return new Response(JSON.stringify({ code }), { status: code ? 400 : 200 });
} };
require("../discord.js/answers.js").watchAnswers({ rest: { options } }, () => console.log("doubled"));
(async () => {
  for (const attempts of JSON.parse(require("node:fs").readFileSync(0))) {
    await Promise.allSettled(attempts.map(async ([id, code]) =>
      (await options.makeRequest(`/interactions/${id}/t/callback`, { method: "POST", code })).json()));
  }
})();
"""
MANY = [(interaction, 0) for interaction in range(1, 5000)]


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON], ["node", "-e", JAVASCRIPT]], ids=["python", "node"])
@pytest.mark.parametrize(("rounds", "reports"), [
    pytest.param([[(1, 10062)]], 0, id="another error"),
    pytest.param([[(1, "timeout")], [(1, 40060)]], 0, id="a retry"),
    pytest.param([[(1, 40060), (1, 0)]], 0, id="overtaken by the second answer"),
    pytest.param([MANY, [(1, 40060)]], 0, id="a forgotten interaction"),
    pytest.param([MANY, [(5000, 40060)]], 1, id="a new interaction after many")])
def test_a_process_does_not_take_itself_for_another(command, rounds, reports):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    said = subprocess.check_output(command, cwd=ADAPTERS, input=json.dumps(rounds), text=True, timeout=60)
    assert said.count("doubled") == reports
