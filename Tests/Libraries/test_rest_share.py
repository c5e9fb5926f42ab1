"""When the adapters let requests leave, without a node or Discord."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys

import pytest
from library_pool import ADAPTERS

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
Promise.all(Array.from({ length: 120 }, () => options.makeRequest("/channels/1/messages")))
  .then((answers) => console.log(JSON.stringify(answers.map(({ at }) => at))));
"""


@pytest.mark.parametrize("command", [[sys.executable, "-c", PYTHON], ["node", "-e", JAVASCRIPT]], ids=["python", "node"])
def test_waiting_requests_leave_in_order_and_without_a_burst(command):
    if not shutil.which(command[0]):
        pytest.skip("needs Node.js")
    times = json.loads(subprocess.check_output(command, cwd=ADAPTERS, timeout=60))
    assert len(times) == 120 and times == sorted(times)
    waited = times[40:]
    assert min(later - first for first, later in zip(waited, waited[20:], strict=False)) > 0.25


# Each prints the first demand beyond a share of 2, and how many of ten requests have left before and after it is met.
PYTHON_BURST = """
import asyncio
from rollcall_adapters.together.rest import RestShare

async def main():
    demands = []
    share = RestShare(lambda: demands.append(share.demand))
    share.set_share(2)
    requests = [asyncio.create_task(share._wait_for_turn()) for _ in range(10)]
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
for (let count = 0; count < 10; count++) options.makeRequest("/channels/1/messages");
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
    assert json.loads(subprocess.check_output(command, cwd=ADAPTERS, timeout=60)) == [10, 2, 10]
