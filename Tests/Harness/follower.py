"""`member-agent logs --follow` in the background."""

from __future__ import annotations

import subprocess
from pathlib import Path

from planes import Node, agent_binary, clean_environment
from waiting import eventually


class Follower:
    """Writes to `log`. If it `is_stuck`, its lines go to a pipe that nobody reads."""

    def __init__(self, node: Node, log: Path, *arguments: str, is_stuck: bool = False) -> None:
        self.log = log
        with log.open("wb") as output:
            self.process = subprocess.Popen(
                [agent_binary(), "logs", "--follow", *arguments, "--state-dir", node.state_dir],
                stdout=subprocess.PIPE if is_stuck else output, stderr=output, env=clean_environment())

    def said(self) -> str:
        return self.log.read_text()

    def wait_said(self, text: str) -> None:
        eventually(f"logs shows {text!r}", lambda: text in self.said(), within=60, every=0.3)

    def close(self) -> None:
        self.process.kill()
        self.process.wait(30)
        print(self.said()[-4000:])
