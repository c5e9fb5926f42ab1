"""Fixtures: real nodes, a headless Chromium, and pages that are checked for errors."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from playwright.sync_api import sync_playwright

from crowd import Crowd
from mesh import Mesh
from pages import CHROMIUM, View


@pytest.fixture(scope="session")
def browser():
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        yield browser
        browser.close()


@pytest.fixture
def open_view(browser):
    """Opens the view of a node in its own browser context, with its token. At the end checks the page for errors."""
    views: list[View] = []

    def open_(node, place: str = "#/", *, token: str | None = "", before: Callable[[View], None] | None = None,
              **settings) -> View:
        context = browser.new_context(**({"viewport": {"width": 1280, "height": 900}, "locale": "en-GB"} | settings))
        view = View(context.new_page(), node)
        views.append(view)
        if before:
            before(view)
        shown = node.token if token == "" else token
        view.goto(f"{node.url}/{f'?token={shown}' if shown else ''}{place}")
        return view
    yield open_
    for view in views:
        view.check()
        view.page.context.close()


@pytest.fixture(scope="session")
def calm(tmp_path_factory):
    """Two healthy nodes with 40 clusters in three fleets. Tests share them, and must not change them."""
    mesh = Mesh(tmp_path_factory.mktemp("calm"), {"ttl_factor": 600})
    mesh.grow(2)
    crowd = Crowd([node.url for node in mesh.nodes], {"asia": 30, "europe": 8, "us": 2}, token=mesh.nodes[0].token)
    crowd.register()
    crowd.beat()
    crowd.start(every=2)
    mesh.crowd = crowd
    yield mesh
    crowd.close()
    mesh.close()
