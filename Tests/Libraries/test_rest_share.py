"""When the adapters let requests leave, without a node or Discord."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys

import pytest
from library_pool import ADAPTERS, LIBRARY_BOTS

CREDIT = 12

PYTHON = """
import asyncio, time
from rollcall_adapters.together.rest import RestShare

async def main():
    share = RestShare()
    share.set_share(40)
    async def request():
        await share._wait_for_turn()
        return time.monotonic()
    print(await asyncio.gather(*(request() for _ in range(120))))

asyncio.run(main())
"""
JAVASCRIPT = """
const { RestShare } = require("../discord.js/rest.js");
const options = { timeout: 15000, makeRequest: async () => ({ status: 200, at: performance.now() / 1000 }) };
new RestShare({ rest: { options } }, { on: (_, listener) => listener({ share: 40 }), send() {} });
Promise.all(Array.from({ length: 120 }, () => options.makeRequest("/channels/1", { headers: { Authorization: "Bot a" } })))
  .then((answers) => console.log(JSON.stringify(answers.map(({ at }) => at))));
"""


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON], ["node", "-e", JAVASCRIPT]], ids=["python", "node"])
def test_waiting_requests_leave_in_order_and_without_a_burst(command):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    times = json.loads(subprocess.check_output(command, cwd=ADAPTERS, timeout=60))
    assert len(times) == 120 and times == sorted(times)
    waited = times[40 + CREDIT:]
    assert min(later - first for first, later in zip(waited, waited[20:], strict=False)) > 0.25


# Each prints the first demand beyond a share of 2, and how many of 22 requests have left before and after it is met.
PYTHON_BURST = """
import asyncio
from rollcall_adapters.together.rest import RestShare

async def main():
    demands = []
    share = RestShare(lambda: demands.append(share.demand))
    share.set_share(2)
    requests = [asyncio.create_task(share._wait_for_turn()) for _ in range(22)]
    await asyncio.sleep(0)
    before = sum(each.done() for each in requests)
    share.set_share(demands[0])
    await asyncio.sleep(0)
    print([demands[0], before, sum(each.done() for each in requests)])

asyncio.run(main())
"""
JAVASCRIPT_BURST = """
const { RestShare } = require("../discord.js/rest.js");
let [sent, demand, tell] = [0];
const options = { timeout: 15000, makeRequest: async () => ({ status: 200, number: sent++ }) };
new RestShare({ rest: { options } }, { on: (_, listener) => (tell = listener), send: (line) => (demand ||= line.demand) });
tell({ share: 2 });
for (let count = 0; count < 22; count++) options.makeRequest("/channels/1", { headers: { Authorization: "Bot a" } });
setImmediate(() => {
  const before = sent;
  tell({ share: demand });
  setImmediate(() => console.log(JSON.stringify([demand, before, sent])));
});
"""


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON_BURST], ["node", "-e", JAVASCRIPT_BURST]],
                         ids=["python", "node"])
def test_a_burst_asks_for_a_share_at_once_and_leaves_when_it_fits(command):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    assert json.loads(subprocess.check_output(command, cwd=ADAPTERS, timeout=60)) == [10, 2 + CREDIT, 22]


# Each runs the steps in its argument at a share of 2, and prints how many requests of each burst leave without a pause.
# A step is a number of idle seconds, or the token of a burst and the status that it gets.
PYTHON_STEPS = """
import asyncio, json, sys, types
import aiohttp
from rollcall_adapters.together import rest

async def main():
    now, sent, counts = 0, [], []
    async def send(*_, **__):
        sent.append(1)
        await asyncio.sleep(0)
        return types.SimpleNamespace(status=status, headers=json.loads(sys.argv[2]))
    aiohttp.ClientSession._request, rest.time = send, types.SimpleNamespace(monotonic=lambda: now)
    share = rest.RestShare()
    share.watch("a")
    share.set_share(2)
    for step in json.loads(sys.argv[1]):
        if isinstance(step, int):
            for _ in range(step):
                now += 1
                share.end_second()
            continue
        (token, status), sent = step, []
        requests = asyncio.gather(*(aiohttp.ClientSession._request(
            None, "GET", "http://discord.invalid/channels/1", headers={"Authorization": token}) for _ in range(14)))
        await asyncio.sleep(0)
        counts.append(len(sent))
        share.set_share(100)
        await requests
        share.set_share(2)
    print(json.dumps([counts, share._ban._probing is not None]))

asyncio.run(main())
"""
JAVASCRIPT_STEPS = """
let [now, isProbing, sent, status, tell, endSecond] = [0, false];
performance.now = () => now;
setInterval = (run) => ((endSecond = run), { unref() {} });
require("node:timers/promises").setTimeout = () => new Promise(() => (isProbing = true));
const { RestShare } = require("../discord.js/rest.js");
const headers = new Headers(JSON.parse(process.argv[2]));
const options = { timeout: 15000, makeRequest: async () => (sent++, { status, headers }) };
new RestShare({ rest: { options } }, { on: (_, listener) => (tell = listener), send() {} });
tell({ share: 2 });
(async () => {
  const counts = [];
  for (const step of JSON.parse(process.argv[1])) {
    if (!Array.isArray(step)) {
      for (let second = 0; second < step; second++) (now += 1000), endSecond();
      continue;
    }
    [sent, status] = [0, step[1]];
    const request = () => options.makeRequest("http://discord.invalid/channels/1", { headers: { Authorization: step[0] } });
    const requests = Promise.all(Array.from({ length: 14 }, request));
    counts.push(sent);
    tell({ share: 100 });
    await requests;
    tell({ share: 2 });
  }
  console.log(JSON.stringify([counts, isProbing]));
})();
"""
OWN, REFUSED = ["Bot a", 200], ["Bot a", 429]
ROUTE_LIMIT = {"Content-Type": "application/json", "X-RateLimit-Scope": "user"}
GLOBAL_LIMIT = ROUTE_LIMIT | {"X-RateLimit-Scope": "global", "X-RateLimit-Global": "true"}


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON_STEPS], ["node", "-e", JAVASCRIPT_STEPS]],
                         ids=["python", "node"])
@pytest.mark.parametrize(("steps", "headers", "counts", "suspects_a_ban"), [
    pytest.param([OWN, 3, OWN, 60, OWN, OWN], {}, [14, 6, 14, 0], False, id="the unused share is saved"),
    pytest.param([REFUSED, 20, OWN, 600, OWN], GLOBAL_LIMIT, [14, 5, 14], False, id="a global 429 lowers it for a while"),
    pytest.param([REFUSED, 20, OWN], ROUTE_LIMIT, [14, 14], False, id="a route's 429 does not"),
    pytest.param([OWN, ["Bot b", 429], 10, ["Bearer c", 429], ["Bot b", 200], OWN], {}, [14] * 5, False,
                 id="other tokens do not count"),
    pytest.param([REFUSED], {}, [14], True, id="a ban is noticed"),
])
def test_the_credit_for_bursts(command, steps, headers, counts, suspects_a_ban):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    printed = subprocess.check_output([*command, json.dumps(steps), json.dumps(headers)], cwd=ADAPTERS, timeout=60)
    assert json.loads(printed) == [counts, suspects_a_ban]


def play(scene: str) -> dict:
    """The times are virtual. A request takes up to 56 ms."""
    node = shutil.which("node") or pytest.skip("needs Node.js")
    return json.loads(subprocess.check_output([node, LIBRARY_BOTS / "rest_world.js", scene], timeout=120))


@pytest.mark.parametrize(("scene", "requests"), [("lookups", 4), ("lookups_in_100", 4), ("steady", 1)])
def test_commands_do_not_wait_well_below_the_limit(scene, requests):
    found = play(scene)
    assert found["p99_ms"] <= 56 * requests and found["refused_later"] == 0 and not found["warns"]


@pytest.mark.parametrize(("scene", "rate"), [("one_busy", 44), ("four_busy", 47), ("all_busy", 47)])
def test_busy_processes_use_the_limit_and_are_hardly_refused(scene, rate):
    found = play(scene)
    assert found["rate"] >= rate and found["refused_later"] <= 5 and found["warns"]


def test_bursts_in_all_processes_are_refused_less_when_they_recur():
    found = play("burst_each_minute")
    assert found["refused_at_first"] < 24 * CREDIT and found["refused_later"] / 9 < 0.6 * found["refused_at_first"]
    assert not found["warns"]
