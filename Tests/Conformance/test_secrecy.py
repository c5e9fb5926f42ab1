"""Bot tokens and webhook URLs stay at the node that was given them (docs/operating/secrets.md)."""

import json
from collections.abc import Iterator

import shards
import yaml
from planes import ROOT, Node
from services import serving
from waiting import eventually

BOT_TOKEN, DISCORD_HOOK, JSON_HOOK = SECRETS = ("Zq7BotTokenZq7", "Zq7DiscordHookZq7", "Zq7JsonHookZq7")
QUERIES = {"/api/fleet/cluster": "fleet=asia&number=1", "/v1/cluster": "identity=bot", "/v1/fleet": "name=asia",
           "/v1/guild": "id=81384788765712384", "/v1/action/check": "kind=drain"}
NO_DOCUMENT = {"/connect", "/disconnect", "/calls", "/assets/{name}", "/v1/failure", "/v1/action"}
"""These need a process, or an action. Their refusals are searched too."""


def readable(node: Node, paths: list[str]) -> Iterator[tuple[str, bytes]]:
    for path in paths:
        headers = shards.HEADERS if path in ("/connect", "/status", "/totals") else {}
        address = path.replace("{application}", "default")
        with node.get(address, params=QUERIES.get(path), headers=headers, stream=True) as answer:
            assert answer.status_code == 200 or path in NO_DOCUMENT, (path, answer.text)
            if path == "/v1/events":
                node.register(f"at-{node.name}")
                yield path, next(line for line in answer.iter_lines(chunk_size=1) if line.startswith(b"data:"))
            else:
                yield path, str(answer.headers).encode() + answer.content
    for file in [node.log, *node.state_dir.rglob("*")]:
        if file.is_file():
            yield file.name, file.read_bytes()


def test_no_route_log_or_state_has_a_secret_even_if_errors_quote_it(new_mesh, tmp_path):
    mesh, quoted = new_mesh(shard_secret=shards.SECRET, max_shards=1, ttl_factor=600), []

    def refuse(request):
        request.rfile.read(int(request.headers["Content-Length"] or 0))
        quoted.append(f"Refused {request.path} {request.headers['Authorization']}")
        return 401, json.dumps({"message": quoted[-1], "code": 0}).encode()

    with serving(refuse) as port:
        url = f"http://127.0.0.1:{port}"
        files = {"bot_token_file": f"MTIz.{BOT_TOKEN}", "discord_webhook_url_file": f"{url}/api/webhooks/1/{DISCORD_HOOK}",
                 "webhook_url_file": f"{url}/hook?key={JSON_HOOK}"}
        for name, text in files.items():
            (tmp_path / name).write_text(text)
        keeper = mesh.add(settings={name: tmp_path / name for name in files} | {"discord_url": f"{url}/api/v10"})
        mesh.grow(1)
        keeper.register("bot", "asia")
        keeper.beat("bot")
        tested = keeper.post("/v1/webhooks/test", {}).text
        assert "401" in tested and not any(secret in tested for secret in SECRETS)
        eventually("each secret was used", lambda: all(secret in str(quoted) for secret in SECRETS))
        mesh.everywhere("the refusals are problems", within=40, probe=lambda node: {"webhook", "bot token"} <= {
            problem["kind"] for problem in node.native("/v1/overview")["problems"]})
        mesh.wait_whole()
        routes = yaml.safe_load((ROOT / "docs/openapi.yaml").read_text())["paths"]
        for node in mesh.nodes:
            found = dict(readable(node, [path for path, methods in routes.items() if "get" in methods]))
            assert {"/v1/overview", "/metrics", "state.sqlite"} <= found.keys()
            assert [(place, secret) for place, data in found.items() for secret in SECRETS if secret.encode() in data] == []
