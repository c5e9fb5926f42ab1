"""A user without root follows docs/start/install.md, outside the checkout, from the packages to a bot that answers."""

from __future__ import annotations

import json
import os
import platform
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import tomllib
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from threading import Thread

import pytest
from debian import run
from fakes import PROGRAMS, TOKEN
from library_pool import interpreter
from planes import ROOT, free_port
from waiting import eventually

PIP, NPM = [block.splitlines() for block in
            re.findall(r"```sh\n(.*?)```", (ROOT / "docs/start/install.md").read_text(), re.DOTALL)]
NOBODY = 65534
ADD = {"npm": "npm install", "pnpm": "pnpm add", "yarn": "yarn add", "bun": "bun add"}
JS_BOT = """
require("./towards_fake.js");
const client = new (require("discord.js").Client)({ intents: ["Guilds", "GuildMessages"] });
require("rollcall-discord.js").attach(client);
client.on("messageCreate", (message) => message.author.bot || message.channel.send(message.content));
client.login(process.env.DISCORD_TOKEN);
"""


class User:
    """Has the packages in ~/packages, and uses no registry."""

    def __init__(self, packages: Path) -> None:
        # Only root can enter pytest's folders.
        self.home = Path(tempfile.mkdtemp(prefix="rollcall-user-"))
        os.chown(self.home, NOBODY, NOBODY)
        shutil.copytree(packages, self.home / "packages", ignore=shutil.ignore_patterns("*.tar*", "*.deb"))
        self.log = self.home / "log"
        self.environment = {"HOME": str(self.home), "PATH": "/usr/bin:/bin:/usr/local/bin", "PIP_NO_INDEX": "1",
                            "npm_config_offline": "true", "npm_config_legacy_peer_deps": "true"}
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self, command: str) -> subprocess.Popen[bytes]:
        with self.log.open("ab") as log:
            self.processes.append(subprocess.Popen(
                ["sh", "-c", f"exec env {command}"], cwd=self.home, env=self.environment, user=NOBODY, group=NOBODY,
                extra_groups=[], stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        return self.processes[-1]

    def run(self, command: str) -> None:
        assert self.start(command).wait(300) == 0

    def logs(self) -> str:
        return self.log.read_text() if self.log.exists() else ""

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.home, ignore_errors=True)


@pytest.fixture
def user(own, package) -> User:
    return own(User(package("_agent-*.whl").parent))


@pytest.fixture
def follow(user, new_fake, record_property):
    """Runs the manual's two commands until the bot answers, and stops it with a signal."""
    def follow(install: str, start: str, stop: signal.Signals) -> None:
        fake = new_fake(strict=True, shards=1, guilds=2)
        user.environment |= {"FAKE_DISCORD": fake.url, "ROLLCALL_DISCORD_URL": f"{fake.url}/api/v10",
                             "ROLLCALL_HTTP": f"127.0.0.1:{free_port()}", "ROLLCALL_GOSSIP": f"127.0.0.1:{free_port()}"}
        fake.control("talk", rate=4)
        begin = time.monotonic()
        user.run(install)
        agent = user.start(start.replace("your-token", TOKEN))
        eventually("the bot answers", lambda: any(it["event"] == "reply" for it in fake.events()), within=30)
        record_property("seconds from the install to an answer", round(time.monotonic() - begin, 1))
        assert Path(f"/proc/{agent.pid}/exe").readlink().name == "member-agent", "a wrapper runs"
        agent.send_signal(stop)
        assert agent.wait(90) == 0
        eventually("the bot is gone", lambda: not fake.live())
    return follow


def test_from_the_wheels_to_a_bot_that_answers(user, follow):
    run(sys.executable, "-m", "pip", "--python=/usr/bin/python3", "download", f"--dest={user.home}/wheels", "discord.py")
    user.run("python3 -m venv venv")
    user.run("venv/bin/pip install --find-links=wheels discord.py")
    for name in ("towards_fake.py", "echo_bot.py"):
        shutil.copy(PROGRAMS / name, user.home)
    install, start = PIP
    follow(install, start.replace("bot.py", "towards_fake.py echo_bot.py"), signal.SIGTERM)


@pytest.fixture
def registry(tmp_path):
    """Serves an empty discord.js, because Bun downloads a peer dependency even if it does not install it."""
    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as server:
        url = f"http://127.0.0.1:{server.server_port}"
        version = {"name": "discord.js", "version": "14.12.1", "dist": {"tarball": f"{url}/empty.tgz"}}
        (tmp_path / "package.json").write_text(json.dumps(version))
        with tarfile.open(tmp_path / "empty.tgz", "w:gz") as empty:
            empty.add(tmp_path / "package.json", "package/package.json")
        (tmp_path / "discord.js").write_text(json.dumps({"name": "discord.js", "versions": {"14.12.1": version}}))
        Thread(target=server.serve_forever).start()
        yield url
        server.shutdown()


@pytest.fixture(params=ADD)
def add(request, user, registry) -> str:
    """The manual's `npm install` for each package manager, in a new project."""
    if not (manager := shutil.which(request.param)):
        pytest.skip(f"needs {request.param}")
    user.environment["PATH"] += f":{Path(manager).parent}"
    user.environment |= {"npm_config_auto_install_peers": "false", "npm_config_update_notifier": "false",
                         "YARN_NODE_LINKER": "node-modules", "YARN_ENABLE_NETWORK": "0", "YARN_ENABLE_TELEMETRY": "0"}
    user.run("npm init --yes")
    (user.home / "bunfig.toml").write_text(f'[install]\npeer = false\nregistry = "{registry}"\n')
    return NPM[0].replace(ADD["npm"], ADD[request.param])


def install_as_in_image(user: User, language: str) -> Path:
    """Runs the steps of a Dockerfile that install the bot's dependencies, without ~/packages. Returns its WORKDIR."""
    text = (ROOT / f"deploy/images/{language}.Dockerfile").read_text().replace("\\\n", "")
    [adapter] = re.findall(r"COPY --from=rollcall \S+/adapters/\S+ (\S+)", text)
    [(files, command)] = re.findall(r"^COPY (\S+) \./\n(?:#.*\n)*RUN (.*)", text, re.MULTILINE)
    copy = shutil.copytree(ROOT / "clients" / {"node": "discord.js", "python": "adapters"}[language], user.home / "adapter")
    shutil.rmtree(user.home / "packages")
    shutil.rmtree(user.home / ".npm", ignore_errors=True)
    script = f"mkdir image && cp {files} image && cd image && {command.replace(adapter, str(copy))}"
    user.run(shlex.join(["sh", "-c", script]))
    return user.home / "image"


def test_the_dockerfile_for_node_accepts_the_recorded_paths(user, add):
    user.run(add)
    image = install_as_in_image(user, "node")
    assert [path.parent.name for path in image.glob("node_modules/*/package.json")] == ["rollcall-discord.js"]


def test_the_dockerfile_for_python_accepts_the_recorded_paths(user):
    backend = tomllib.loads((ROOT / "clients/adapters/pyproject.toml").read_text())["build-system"]["requires"]
    run(sys.executable, "-m", "pip", "download", f"--dest={user.home}/wheels", "idna", *backend)
    user.environment |= {"PIP_FIND_LINKS": f"{user.home}/wheels", "PATH": f"{user.home}/venv/bin:/usr/bin:/bin"}
    user.run("python3 -m venv venv")
    user.run(f"{PIP[0]} idna")
    user.run("pip freeze >requirements.txt")
    user.run("pip uninstall --yes --requirement requirements.txt")
    install_as_in_image(user, "python")
    user.run("python -c 'import idna, rollcall_adapters'")


@pytest.mark.parametrize("add", ["yarn"], indirect=True)
def test_yarn_runs_the_command_without_node_modules(user, add):
    user.environment["YARN_NODE_LINKER"] = "pnp"
    user.run(add)
    user.run("yarn member-agent --version")
    user.run('"$(yarn bin member-agent)" --version')


@pytest.mark.parametrize("stop", [signal.SIGINT, signal.SIGTERM], ids=lambda it: it.name)
def test_from_the_npm_packages_to_a_bot_that_answers(user, follow, add, stop):
    interpreter("discord.js")  # Skips the test if the library is missing.
    modules = next(folder for folder in os.environ["NODE_PATH"].split(os.pathsep) if Path(folder, "discord.js").is_dir())
    user.environment["NODE_PATH"] = str(shutil.copytree(modules, user.home / "library/node_modules"))
    shutil.copy(PROGRAMS / "towards_fake.js", user.home)
    (user.home / "bot.js").write_text(JS_BOT)
    follow(add, NPM[1], stop)


def test_the_npm_package_has_no_script_and_no_dependency(package):
    with tarfile.open(package("-agent-*.tgz")) as npm:
        fields = json.load(npm.extractfile("package/package.json"))
    assert not [field for field in fields if re.search("scripts|dependencies", field, re.IGNORECASE)]
    assert fields["cpu"] == [run("node", "--print", "process.arch").stdout.strip()]


@pytest.mark.parametrize("system", ["manylinux_2_17", "musllinux_1_1"])
def test_pip_accepts_the_wheel_for_glibc_and_for_musl(package, tmp_path, system):
    run(sys.executable, "-m", "pip", "download", "--no-index", "--only-binary=:all:", f"--dest={tmp_path}",
        f"--platform={system}_{platform.machine()}", package("_agent-*.whl"))


def test_the_adapters_install_alone(user, tmp_path):
    run(sys.executable, "-m", "pip", "install", f"--target={tmp_path}", f"git+{ROOT.as_uri()}#subdirectory=clients/adapters")
    assert {path.name.split("-")[0] for path in tmp_path.iterdir()} == {"rollcall_adapters"}
    user.run("npm init --yes")
    user.run("npm install ~/packages/rollcall-discord.js-*.tgz")
    assert [path.name for path in user.home.glob("node_modules/[!.]*")] == ["rollcall-discord.js"]
