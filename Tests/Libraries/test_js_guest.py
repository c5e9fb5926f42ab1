"""The adapter for discord.js leaves a bot's own doings alone."""

import shutil
import subprocess
from pathlib import Path

import pytest
from library_pool import LIBRARY_BOTS, bot_command
from planes import ROOT
from test_js_gate import run_node

MAIN = 'import { attach } from "./adapter"; import { ClusterClient } from "./adapter/hybrid";'
TYPED_BOTS = {
    "no declaration": MAIN + "new Client(options).cluster.broadcastEval((each) => each.user.id);",
    "its own declaration": MAIN + """declare module "discord.js" { interface Client { cluster: number } }
        attach(new Client(options)).cluster = 1;""",
    "a hybrid subclass": MAIN + """class Bot extends Client { cluster: ClusterClient<Bot> = new ClusterClient<Bot>(this) }
        attach(new Bot(options), { shard: false }).cluster.triggerReady();""",
    "any subclass": """import { attach, peers } from "./adapter/hybrid"; class Bot extends Client { cluster?: number }
        peers(attach(new Bot(options)));"""}

UNHANDLED_ERRORS = """
const rest = { request: () => Promise.reject(Object.assign(new Error("lost"), { status: 400 })) };
new (require("./answers.js").Answers)(rest).onLost({ token: "t" }, false);
rest.request({ fullRoute: "/interactions/1/t/callback" });
rest.request({ fullRoute: "/webhooks/1/t" }).catch((error) => process.nextTick(() => { throw error; }));
setTimeout(() => Promise.reject(new Error(["a", "bug"].join(" "))), 10);
setInterval(() => {}, 1000);
"""


@pytest.mark.parametrize("runtime", ["node", pytest.param("bun", marks=pytest.mark.long)])
def test_the_errors_of_a_lost_answer_do_not_end_the_process_and_others_do(runtime):
    program = shutil.which(runtime) or pytest.skip(f"needs {runtime}")
    done = subprocess.run([program, "-e", UNHANDLED_ERRORS], cwd=ROOT / "clients/discord.js", capture_output=True, text=True,
                          timeout=60)
    assert (done.returncode, done.stderr.count("Ignoring an unhandled error"), "a bug" in done.stderr) == (1, 2, True)


def test_outside_exec():
    run_node(LIBRARY_BOTS / "standalone_test.js")


def test_listeners_collectors_and_further_clients():
    bot_command("discord.js")  # Skips the test if the library is missing.
    run_node(LIBRARY_BOTS / "guest_test.js")


@pytest.mark.long
@pytest.mark.parametrize("kind", TYPED_BOTS)
def test_the_type_of_cluster_collides_with_none_of_the_bot(kind, tmp_path):
    bot_command("discord.js")
    modules = Path(run_node("-p", 'require.resolve("discord.js")').strip()).parents[2]
    compiler = shutil.which("tsc", path=modules / ".bin") or pytest.skip("needs TypeScript beside discord.js")
    (tmp_path / "node_modules").symlink_to(modules)
    shutil.copytree(ROOT / "clients/discord.js", tmp_path / "adapter")
    start = 'import { Client } from "discord.js"; const options = { intents: [] };'
    (tmp_path / "bot.ts").write_text(start + TYPED_BOTS[kind])
    flags = ["--noEmit", "--strict", "--skipLibCheck", "--target", "es2022", "--module", "node16"]
    done = subprocess.run([compiler, *flags, "bot.ts"], cwd=tmp_path, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout
