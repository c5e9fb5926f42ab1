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
