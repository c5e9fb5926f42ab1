"""A fake Discord: the parts of REST and the gateway (v10, JSON) that bots need to start and to run, with its rules.

Like Discord, it allows two sessions on one shard. It enforces the rules for identifies (one in 5 s for each bucket,
`shard_id % max_concurrency`, and the daily limit), tokens and shard numbers. It logs all relevant events as JSON lines
with this machine's monotonic time. `judge.py` evaluates them. Tests control it with `POST /control/...`.
To run it: `python fake_discord.py --log FILE [--host H --port P --shards N ...]`.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from aiohttp import web

from discord_api.gateway import Gateway
from discord_api.protocol import DISPATCH, INVALID_SESSION, RECONNECT
from discord_api.rest import Rest, answer
from discord_api.state import Settings, State
from discord_api.traffic import Traffic


class FakeDiscord:
    """The parts in `discord_api`, and their control by tests."""

    def __init__(self, settings: Settings, log: Path) -> None:
        self.settings = settings
        self.state = State(settings, log)
        self.gateway = Gateway(self.state)
        self.traffic = Traffic(self.state)

    async def control(self, request: web.Request) -> web.Response:
        """`op7`, `op9`, `say` and `close` need `?shard=N`, and take `&resumable=1`, `&times=1` and `&code=4000`.
        `forget` ends all sessions without a connection. `set` takes settings as JSON. `talk?rate=200` begins to send messages, and `talk?rate=0` ends it.
        `send?kind=interaction&guild=3` sends one event; `talk` takes `kind`, too. `reset_token?token=NEW` ends all sessions.
        `refuse` closes all connections, or those with `?via=ADDRESS`, and refuses new ones until `admit`.
        `send_all`, `silence`, `unsilence`, `join`, `leave` and `kill_resume_addresses` are in README.md.
        """
        act, query = request.match_info["act"], request.query
        self.state.log("control", act=act, **query)
        if act == "set":
            for key, value in (await request.json()).items():
                setattr(self.settings, key, type(getattr(self.settings, key))(value))
                if key == "remaining":
                    self.state.unreported.clear()
            return answer(vars(self.settings))
        if act == "forget":
            self.state.sessions = {id: session for id, session in self.state.sessions.items() if session.connection is not None}
            return answer({})
        if act == "talk":
            self.traffic.set_rate(float(query["rate"]), query.get("kind", "message"))
            return answer({})
        if act == "send":
            await self.traffic.send(query["kind"], int(query.get("guild", "0")), query.get("custom_id"))
        elif act == "send_all":
            for kind, guild in await request.json():
                await self.traffic.send(kind, guild)
        elif act == "reset_token":
            await self.gateway.replace_token(query["token"])
        elif act == "join":
            await self.traffic.join(int(query.get("guild", self.settings.guilds)))
        elif act == "leave":
            await self.traffic.leave(int(query["guild"]))
        elif act == "silence":
            self.gateway.silence(query.get("via", "*"), int(query["shard"]) if "shard" in query else None)
        elif act == "unsilence":
            await self.gateway.unsilence()
        elif act == "kill_resume_addresses":
            self.gateway.resume_address += 1
        elif act == "admit":
            self.gateway.unreachable.clear()
        elif act == "refuse":
            self.gateway.unreachable.add(via := query.get("via", "*"))
            for connection in [each for each in self.state.connections if via in (each.via, "*")]:
                await connection.close(4000)
        live = [s for s in self.state.sessions.values() if s.connection is not None]
        for session in [s for s in live if s.shard == int(query.get("shard", "-1"))]:
            connection = session.connection
            if act == "op7":
                await connection.send(RECONNECT)
            elif act == "op9":
                is_resumable = query.get("resumable") == "1"
                if not is_resumable:
                    self.state.sessions.pop(session.id)
                self.state.log("invalidated", connection, resumable=is_resumable)
                await connection.send(INVALID_SESSION, is_resumable)
            elif act == "say":
                for _ in range(int(query.get("times", "1"))):
                    await connection.send(DISPATCH, {}, "FAKE")
            elif act == "close":
                await connection.close(int(query.get("code", "4000")))
        return answer([{"shard": s.shard, "shards": s.shards, "session": s.id} for s in live])

    def application(self) -> web.Application:
        app = web.Application()
        for path in ("", "/", r"/{address:\d+}", r"/{address:\d+}/"):
            app.router.add_get("/gateway-socket" + path, self.gateway.gateway)
        app.router.add_post("/control/{act}", self.control)
        app.add_routes(Rest(self.state).routes())
        return app


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--host", default="127.0.0.1")
    parser.add_argument("--port", type=int, default=0)
    parser.add_argument("--log", type=Path, required=True)
    for key, value in vars(Settings()).items():
        parser.add_argument("--" + key.replace("_", "-"), type=type(value), default=value)
    given = vars(parser.parse_args())
    settings = Settings(**{key: given[key] for key in vars(Settings())})
    web.run_app(FakeDiscord(settings, given["log"]).application(), host=given["host"], port=given["port"],
                print=lambda text: print(text, file=sys.stderr, flush=True), shutdown_timeout=0.1)


if __name__ == "__main__":
    main()
