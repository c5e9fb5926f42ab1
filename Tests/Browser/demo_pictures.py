"""Pictures of `member-agent demo`, at rest and during a failover. A picture is kept only if its figures agree."""

from __future__ import annotations

import re
import subprocess
import tempfile
from pathlib import Path

from playwright.sync_api import Browser, Page, expect

from planes import agent_binary, clean_environment
from waiting import eventually

SHARDS_EACH, ARGUS_CLUSTERS = 2, 1
READ_FIGURES = """() => Object.fromEntries(Object.entries({
    headline: "h1", bar: ".health .legend b", tiles: ".tile.up .note", totals: ".card .value",
    fleets: "[aria-label=Fleets] .health-cell", guilds: "[aria-label=Fleets] td:nth-child(3)",
}).map(([name, selector]) => [name, [...document.querySelectorAll(selector)].map((it) => it.textContent)]))"""


def number(text: str) -> int:
    """The first number in the text, or 0."""
    found = re.search(r"(\d+)(K?)", text.replace(",", ""))
    return int(found[1]) * (1000 if found[2] else 1) if found else 0


def take(page: Page, file: Path, clusters_up: int) -> None:
    def attempt() -> bool:
        shown = page.evaluate(READ_FIGURES)
        assert len(shown["tiles"]) == clusters_up, shown
        assert number(shown["headline"][0]) == clusters_up * SHARDS_EACH, shown
        assert number(shown["bar"][0]) == sum(map(number, shown["fleets"])) == clusters_up + ARGUS_CLUSTERS, shown
        assert number(shown["totals"][0]) == sum(map(number, shown["guilds"])) == sum(map(number, shown["tiles"])), shown
        picture = page.screenshot(animations="disabled")
        assert page.evaluate(READ_FIGURES) == shown, "the page changed meanwhile"
        file.write_bytes(picture)
        return True
    eventually("the figures agree", attempt, within=30, every=0.3)


def demo(browser: Browser, into: Path, history: float) -> None:
    command = [agent_binary(), "demo", "--http", "127.0.0.1:0"]
    with (tempfile.NamedTemporaryFile() as output,
          subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, bufsize=0, env=clean_environment()) as process):
        try:
            said = Path(output.name).read_text
            eventually("the demo runs", lambda: "Ctrl-C ends the demo" in said(), within=120)
            page = browser.new_page(viewport={"width": 1280, "height": 960}, locale="en-GB")
            page.goto(re.findall(r"http://\S+", said())[0])
            page.wait_for_timeout(history * 1000)
            expect(page.locator(".tile", has_text="MiB")).to_have_count(6)
            take(page, into / "demo-calm.png", clusters_up=6)
            process.stdin.write(b"k\n")
            page.wait_for_selector("main:has(.host.down):has(.tile.leaving):has(.verdict.wait)", timeout=60_000)
            take(page, into / "demo-failover.png", clusters_up=4)
            page.close()
        finally:
            process.terminate()
