"""Takes pictures of each page, light and dark: of a small mesh with failures, of one with 500 clusters, and of a bad night.

The nodes are real, and the clusters' metrics are drawn from a seed. scripts/screenshots runs this program.
"""

from __future__ import annotations

import argparse
import tempfile
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from crowd import Bot, Crowd
from demo_pictures import demo
from mesh import Mesh
from night import play
from pages import CHROMIUM, View
from playwright.sync_api import Browser, Page, expect, sync_playwright
from sessions import Sessions
from waiting import eventually

SMALL = {"asia": 5, "europe": 6, "us-east": 4}
LARGE = {"asia": 160, "europe": 140, "us-east": 90, "us-west": 60, "brazil": 30, "oceania": 20}
SHARDS_EACH = 4
WINDOW = {"width": 1280, "height": 860}


VOTERS = 3
SPARE = 4
"""The number of shards in the pool without a bot."""
PHONE = {"viewport": {"width": 390, "height": 844}, "is_mobile": True, "has_touch": True}


def fleet_of(directory: Path, fleets: dict[str, int], history: float, every: int,
             ending: ExitStack) -> tuple[Mesh, Crowd, Sessions]:
    """Starts a node for each fleet, three of which are voters, and clusters with shards that send heartbeats for a while.

    The first nodes found the voters together, because changes of voters are slow while hundreds of bots register and
    connect. With the profile `lan` no node is called dead on a busy machine.
    """
    shards = sum(fleets.values()) * SHARDS_EACH + SPARE
    mesh = Mesh(directory, {"heartbeat_interval": every // 2, "ttl_factor": 10, "bootstrap_expect": VOTERS, "profile": "lan",
                              "max_shards": shards, "max_concurrency": min(shards, 1024)})
    ending.callback(mesh.close)
    for place, region in enumerate(fleets):
        mesh.add(f"node-{region}", region=region, start=False, settings={} if place < VOTERS else {"no_vote": True})
    for node in mesh.nodes:
        node.join = [it.gossip for it in mesh.nodes[:1] if it is not node]
        node.start()
    mesh.wait_whole()
    mesh.wait_voters(VOTERS, within=90)
    log(f"{len(mesh.nodes)} nodes, of which {VOTERS} vote")
    crowd = Crowd([node.url for node in mesh.nodes], fleets, shards_each=SHARDS_EACH, token=mesh.nodes[0].token, seed=4)
    ending.callback(crowd.close)
    begun = time.monotonic()
    # The first bots already send heartbeats while the last ones register and connect.
    crowd.start(every=every)
    crowd.register()
    log(f"{len(crowd.bots)} clusters are registered")
    at = {node.url: node for node in mesh.nodes}
    sessions = Sessions(mesh.nodes[0].token)
    ending.callback(sessions.close)
    sessions.start(every=15)
    for bot in crowd.bots:
        sessions.connect([at[bot.node]] * len(bot.shards), bot.identity, within=600)
    log(f"{len(sessions.all)} shards are held")
    eventually("the charts have a history", lambda: time.monotonic() - begun > history, within=history + 5, every=0.5)
    return mesh, crowd, sessions


def log(what: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {what}", flush=True)


def silence(*bots: Bot) -> None:
    for bot in bots:
        bot.is_silent = True


def shoot(browser: Browser, mesh: Mesh, into: Path, name: str, places: dict[str, str],
          whole: bool = False, **settings) -> None:
    for scheme in ("light", "dark"):
        context = browser.new_context(**({"viewport": WINDOW, "color_scheme": scheme, "locale": "en-GB"} | settings))
        view = View(context.new_page(), mesh.nodes[0])
        with witnessed(view):
            view.goto(f"{view.node.url}/?token={view.node.token}")
            for title, place in places.items():
                file = into / f"{name}-{title}-{scheme}.png"
                take(view.page, place, file, whole)
        view.check()
        context.close()


def take(page: Page, place: str, file: Path, whole: bool) -> None:
    page.evaluate("place => { location.hash = place }", place)
    # Waits for the new page, because the old one is still shown.
    expect(page.locator(f"main.{place.split('?')[0].split('/')[1] or 'global'} h1")).to_be_visible(timeout=30_000)
    expect(page.locator("#freshness")).to_contain_text("live from", timeout=20_000)
    page.evaluate("document.fonts.ready")
    page.screenshot(path=file, full_page=whole, animations="disabled")
    log(f"{file} {file.stat().st_size / 1000:.0f} kB")


@contextmanager
def witnessed(view: View):
    """Prints the requests and answers of the browser if a page does not appear."""
    asked: list[str] = []

    def note(what: str) -> None:
        asked.append(f"{time.monotonic() - begun:7.3f} {what}")
    begun = time.monotonic()
    view.page.on("request", lambda it: note(f"asked    {it.url}"))
    view.page.on("response", lambda it: note(f"answered {it.status} {it.url}"))
    view.page.on("requestfinished", lambda it: note(f"finished {it.url}"))
    view.page.on("requestfailed", lambda it: note(f"failed   {it.url}: {it.failure}"))
    try:
        yield
    except AssertionError:
        print("\n".join(asked), view.errors, view.page.evaluate("document.documentElement.outerHTML"), sep="\n", flush=True)
        raise


def small(browser: Browser, into: Path, history: float) -> None:
    with running(SMALL, history, every=2) as (mesh, crowd, sessions):
        cluster = crowd.of("europe")[1].identity
        places = {"global": "#/", "fleet": "#/fleet/europe", "cluster": f"#/cluster/{cluster}",
                  "shards": "#/shards", "network": "#/network"}
        shoot(browser, mesh, into, "small-calm", {"global": "#/"})
        silence(crowd["asia-bot-0003"])
        crowd["europe-bot-0002"].lost.add(crowd["europe-bot-0002"].shards[2])
        mesh.nodes[-1].kill()
        down = 1 + SMALL["us-east"]
        eventually("they are down", lambda: sum(it["status"] == "down" for it in mesh.nodes[0].clusters().values()) == down,
                   within=40)
        shoot(browser, mesh, into, "small", places | {"down": "#/cluster/asia-bot-0003"})
        shoot(browser, mesh, into, "small-phone", places, **PHONE)


def large(browser: Browser, into: Path, history: float) -> None:
    with running(LARGE, history, every=4) as (mesh, crowd, sessions):
        asia = crowd.of("asia")
        silence(*asia[40:46], asia[103], *crowd.of("brazil")[7:9])
        for bot in crowd.of("europe")[20:60:13]:
            bot.lost.add(bot.shards[1])
        eventually("they are down", lambda: sum(it["status"] == "down" for it in mesh.nodes[0].clusters().values()) == 9,
                   within=60)
        places = {"global": "#/", "fleet": "#/fleet/asia", "cluster": f"#/cluster/{asia[3].identity}",
                  "shards": "#/shards", "network": "#/network"}
        shoot(browser, mesh, into, "large", places)
        shoot(browser, mesh, into, "large-phone", places, **PHONE)


def night(browser: Browser, into: Path, _history: float) -> None:
    with ExitStack() as ending:
        mesh, _ = play(Path(ending.enter_context(tempfile.TemporaryDirectory())), ending)
        places = {"global": "#/", "history": "#/history?since=1h"}
        shoot(browser, mesh, into, "night", places)
        shoot(browser, mesh, into, "night-phone", places, **PHONE)


@contextmanager
def running(fleets: dict[str, int], history: float, *, every: int):
    """Starts a mesh with its clusters, and always ends them."""
    with ExitStack() as ending:
        directory = ending.enter_context(tempfile.TemporaryDirectory())
        yield fleet_of(Path(directory), fleets, history, every, ending)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--into", type=Path, required=True)
    parser.add_argument("--only", choices=["demo", "small", "large", "night"])
    parser.add_argument("--history", type=float, default=60, help="seconds of beats before the pictures")
    chosen = parser.parse_args()
    chosen.into.mkdir(parents=True, exist_ok=True)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        for name, tell in {"demo": demo, "small": small, "large": large, "night": night}.items():
            if chosen.only in (None, name):
                tell(browser, chosen.into, chosen.history)
        browser.close()


if __name__ == "__main__":
    main()
