"""Kubernetes, Nomad and Compose accept the files in `deploy`, and refuse a copy with a mistake."""

from __future__ import annotations

import json
import secrets
import shutil
from contextlib import ExitStack

import pytest
import yaml

from deploy_files import COMPOSE, KUBERNETES, NOMAD, Compose, Nomad, header_commands
from deploy_tools import Tools, needs_tools
from networks import Host
from waiting import eventually

pytestmark = needs_tools


@pytest.fixture
def tools(tmp_path):
    with ExitStack() as cleanup:
        yield Tools(tmp_path, cleanup)


def test_a_kube_apiserver_accepts_the_manifests_in_a_strict_dry_run(tools):
    token = secrets.token_hex(16)
    tools.write("tokens.csv", f"{token},admin,admin,system:masters\n")
    tools.run("openssl", "genrsa", "-out", "accounts.key", "2048")
    tools.serve("etcd", "--data-dir=etcd")
    tools.serve("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=certificates",
                "--advertise-address=10.0.0.254", "--service-cluster-ip-range=10.96.0.0/24", "--token-auth-file=tokens.csv",
                "--service-account-issuer=https://localhost", "--service-account-key-file=accounts.key",
                "--service-account-signing-key-file=accounts.key")
    kubectl = ["kubectl", "--server=https://localhost:6443", "--certificate-authority=certificates/apiserver.crt",
               f"--token={token}"]
    eventually("the server is ready", lambda: tools.run(*kubectl, "get", "--raw=/readyz"), within=60, every=0.5)
    eventually("it has its namespace", lambda: tools.run(*kubectl, "get", "namespace", "default"), every=0.5)
    strict = ["--dry-run=server", "--validate=strict", "--warnings-as-errors"]

    create, apply = header_commands(KUBERNETES)
    shutil.copy(KUBERNETES, tools.directory)
    tools.run(*kubectl, *create[1:], *strict)
    assert tools.run(*kubectl, *apply[1:], *strict).count("created (server dry run)") == 3

    # The server checks the pods of a StatefulSet fully only when they are created.
    spec = list(yaml.safe_load_all(KUBERNETES.read_text()))[-1]["spec"]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bot-0"}, "spec": spec["template"]["spec"]}
    for name in [it["metadata"]["name"] for it in spec["volumeClaimTemplates"]]:
        pod["spec"]["volumes"].append({"name": name, "persistentVolumeClaim": {"claimName": f"{name}-bot-0"}})
    tools.run(*kubectl, "create", "serviceaccount", "default")
    tools.run(*kubectl, "apply", "-f", tools.write("pod.json", json.dumps(pod)), *strict)

    wrong = tools.changed(KUBERNETES, "readinessProbe", "readyProbe")
    assert "readyProbe" in tools.run(*kubectl, "apply", "-f", wrong, *strict, succeeds=False)


def test_a_nomad_server_accepts_the_job(tools):
    tools.start_nomad_server()
    assert tools.run("nomad", "job", "validate", NOMAD).strip() == "Job validation successful"
    tools.run("nomad", "fmt", "-check", NOMAD)
    tools.run(*header_commands(NOMAD)[0])
    wrong = tools.changed(NOMAD, '"noop"', '"never"')
    assert "change mode" in tools.run("nomad", "job", "validate", wrong, succeeds=False)


def test_the_conformance_tests_read_the_job_as_nomad_does(tools):
    [group] = json.loads(tools.run("nomad", "job", "run", "-output", NOMAD))["Job"]["TaskGroups"]
    ours = Nomad().tasks
    assert {task["Name"] for task in group["Tasks"]} == ours.keys()
    for task in group["Tasks"]:
        assert [task["Env"]] == ours[task["Name"]]["env"]
        assert [it["EmbeddedTmpl"] for it in task["Templates"]] == [it["data"] for it in ours[task["Name"]]["template"]]


def test_compose_accepts_the_file_before_and_after_init(tools):
    shutil.copy(COMPOSE, tools.directory)
    assert "ARGUS_CLUSTER_ID" in tools.run("docker-compose", "config", succeeds=False)
    tools.write(".env", "ARGUS_CLUSTER_ID=host-0\n")
    tools.run("docker-compose", "config")

    compose = Compose()
    compose.dotenv["host-0"] = {"ARGUS_CLUSTER_ID": "host-0", "ARGUS_FLEET_TOKEN": "ours", "DISCORD_TOKEN": "theirs"}
    tools.write(".env", "".join(f"{name}={value}\n" for name, value in compose.dotenv["host-0"].items()))
    services = json.loads(tools.run("docker-compose", "config", "--format=json"))["services"]
    assert services["bot"]["environment"] == compose.bot_variables(Host("host-0", "", ""))

    wrong = tools.changed(COMPOSE, "stop_grace_period", "grace_period")
    assert "grace_period" in tools.run("docker-compose", "--file", wrong, "config", succeeds=False)
