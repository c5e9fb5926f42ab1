"""Pictures of the view on the nights of the exercise book, for people to read."""

from __future__ import annotations

import re
from pathlib import Path

from playwright.sync_api import expect, sync_playwright

from pages import CHROMIUM
from planes import Node


class Camera:
    def __init__(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.folder = folder
        self.playwright = sync_playwright().start()
        self.browser = self.playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])

    def take(self, node: Node, problem: str) -> None:
        """Takes a picture of a node's page while it has this problem."""
        page = self.browser.new_page(viewport={"width": 1280, "height": 860}, locale="en-GB")
        page.goto(f"{node.url}/?token={node.token}")
        expect(page.locator("#freshness")).to_contain_text("live from", timeout=20_000)
        name = re.sub(r"[^a-z0-9]+", "-", problem.lower()).strip("-")
        page.screenshot(path=self.folder / f"{name}.png", full_page=True, animations="disabled")
        page.close()

    def close(self) -> None:
        self.browser.close()
        self.playwright.stop()
