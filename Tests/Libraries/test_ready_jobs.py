"""Jobs that a bot registers in `on_ready`, which runs again after each new session."""

import subprocess
import sys
from pathlib import Path

PROGRAM = """
import asyncio
from rollcall_adapters import peers

others = peers(None)

def watch(session):
    @others.every(60)
    def poll(): return session

async def on_ready():
    watch(object())
    await asyncio.sleep(0)
    watch(object())

watch("at the start")
for _ in range(3):
    asyncio.run(on_ready())
    print(len(others._jobs))
"""


def test_a_repeated_on_ready_replaces_its_own_jobs_only():
    adapters = Path(__file__).parents[2] / "clients/adapters"
    said = subprocess.check_output([sys.executable, "-c", PROGRAM], cwd=adapters, text=True)
    assert said.split() == ["3", "3", "3"]
