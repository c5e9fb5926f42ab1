"""The processor time, memory and traffic of one phase of bench_large.py, from /proc."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from machines import Machine
from measuring import processor_seconds, resident_mib


class Sample(NamedTuple):
    at: float
    processor_seconds: float
    mebibytes: float
    sent_bytes: int
    sent_packets: int


class Meter:
    """Samples a process, and one network device of its host. A process that ends keeps its figures."""

    def __init__(self, process: subprocess.Popen[bytes] | None, device: str) -> None:
        assert process is not None
        self._pid, self._device = process.pid, device
        self._samples: list[Sample] = []

    def sample(self) -> None:
        with contextlib.suppress(OSError, IndexError):
            counts = Path(f"/proc/{self._pid}/net/dev").read_text().partition(f"{self._device}:")[2].split()
            self._samples.append(Sample(time.monotonic(), processor_seconds(self._pid), resident_mib(self._pid),
                                        int(counts[8]), int(counts[9])))

    def figures(self) -> tuple[float, float, float, float]:
        """Percent of a core, the most MiB, and KB and packets a second."""
        if len(self._samples) < 2:
            return 0, 0, 0, 0
        seconds, used, _, sent, packets = (b - a for a, b in zip(self._samples[0], self._samples[-1], strict=True))
        return 100 * used / seconds, max(it.mebibytes for it in self._samples), sent / 1000 / seconds, packets / seconds


def idle_seconds() -> float:
    """Of the average core."""
    idle, waiting = Path("/proc/stat").read_text().split()[4:6]
    return (int(idle) + int(waiting)) / os.sysconf("SC_CLK_TCK") / (os.cpu_count() or 1)


class Costs:
    def __init__(self, hosts: list[Machine], discord: subprocess.Popen[bytes]) -> None:
        self._nodes = {host: Meter(host.node.process, "gossip") for host in hosts}
        self._execs = {host: Meter(host.bot.process, "lo") for host in hosts}
        self._discord = Meter(discord, "lo")
        self._began_at, self._idle, self._own = time.monotonic(), idle_seconds(), time.process_time()
        self.sample()

    def sample(self) -> None:
        for meter in (*self._nodes.values(), *self._execs.values(), self._discord):
            meter.sample()

    def figures(self, coordinator: Machine, operator: Machine) -> dict[str, str]:
        """The commands run on the host `operator`, so its loopback device carries more than the traffic of `exec`."""
        self.sample()
        seconds = time.monotonic() - self._began_at
        groups = {"coordinator": [self._nodes[coordinator]],
                  "other nodes": [meter for host, meter in self._nodes.items() if host is not coordinator],
                  "`exec`": [meter for host, meter in self._execs.items() if host is not operator]}
        figures = {}
        for name, meters in groups.items():
            share, memory, sent, packets = (max(column) for column in zip(*(it.figures() for it in meters), strict=True))
            figures[f"{name}: % of a core, MiB"] = f"{share:.1f}, {memory:.0f}"
            figures[f"{name}: KB/s, packets/s"] = f"{sent:.1f}, {packets:.0f}"
        harness = self._discord.figures()[0] + 100 * (time.process_time() - self._own) / seconds
        return figures | {"fake Discord and benchmark: % of a core": f"{harness:.1f}",
                          "machine: % busy": f"{100 - 100 * (idle_seconds() - self._idle) / seconds:.0f}"}
