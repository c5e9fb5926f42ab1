"""Describes an interface as a set of lines such as `GET /v1/status 200 .voters[]: string`, and compares such sets."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import requests
from prometheus_client.parser import text_string_to_metric_families

from planes import agent_binary, clean_environment

HERE = Path(__file__).resolve().parent
RECORDINGS = HERE / "interfaces"
JAVASCRIPT = "javascript "
TYPES = {dict: "object", list: "array", str: "string", int: "number", float: "number", bool: "boolean", type(None): "null"}
PHRASES = {"headline", "what", "why", "remedy", "consequences"}
"""The parts of these fields depend on the wording, so they are all recorded under one name."""
ENUMERATIONS = {"status", "change", "reason", "down_reason", "pending_reason", "source", "severity"}
"""Programs compare these fields with constants, so their values are recorded too."""


def of_json(path: str, value: Any) -> Iterator[str]:
    yield f"{path.rstrip()}: {TYPES[type(value)]}"
    if isinstance(value, list):
        for item in value:
            yield from of_json(f"{path}[]", item)
    elif isinstance(value, dict):
        for key, field in value.items():
            if key == "rows":
                for row in field:
                    for index, cell in enumerate(row):
                        yield from of_json(f"{path}.rows[][{index}={value['columns'][index]}]", cell)
            elif key == "events" and not path.startswith("GET /v1/history"):
                # Documents list only the latest events, in no fixed order. The stream covers the fields of each kind.
                yield from of_json(f"{path}.events", [{"kind": event["kind"], "at": event["at"]} for event in field])
            elif key in PHRASES and isinstance(field, list):
                yield f"{path}.{key}: array"
                yield from of_json("phrase ", field)
            else:
                yield from of_json(f"{path}.{key}", field)
                if key in ENUMERATIONS and isinstance(field, str):
                    yield f"{path}.{key} = {field}"


def of_answer(route: str, answer: requests.Response) -> Iterator[str]:
    name = f"{route} {answer.status_code}"
    kind = answer.headers.get("Content-Type", "empty").split(";")[0]
    yield f"{name} is {kind}"
    for header in map(str.lower, answer.headers):
        if header.startswith("rollcall-") or header in ("etag", "retry-after"):
            yield f"{name} header {header}"
    if kind == "application/json":
        yield from of_json(f"{name} ", answer.json())


def of_metrics(text: str) -> Iterator[str]:
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", text, re.MULTILINE):
        yield f"metric {name} is a {kind}"
    for family in text_string_to_metric_families(text):
        for sample in family.samples:
            yield f"metric {sample.name}"
            for label, value in sample.labels.items():
                shown = f"{label}={value}" if label in ("state", "reason", "scope", "direction") else label
                yield f"metric {sample.name}{{{shown}}}"


def of_command_line() -> Iterator[str]:
    """The commands, flags and variables in the help. The keys of the configuration file follow from the flags."""
    def help_of(*command: str) -> str:
        return subprocess.check_output([agent_binary(), *command, "--help"], text=True, timeout=60,
                                       env=clean_environment({"COLUMNS": "2000"}))

    for command in re.findall(r"^  ([a-z][a-z-]+)", help_of().split("SUBCOMMANDS:", 1)[1], re.MULTILINE):
        text = help_of(command)
        yield f"command {command}"
        for flags, value in re.findall(r"^  (-[\w-]+(?:(?:, |/)-[\w-]+)*)( <)?", text, re.MULTILINE):
            for flag in re.split(", |/", flags):
                yield f"command {command} flag {flag}{' VALUE' if value else ''}"
        for variable in re.findall(r"\b[A-Z]+(?:_[A-Z]+)+\b", text):
            yield f"command {command} variable {variable}"


def of_python_package(checkout: Path) -> list[str]:
    """The names of the packages in this checkout. Another process imports them, because today's are installed here."""
    lines = []
    for name, package in (("python", "rollcall_discord"), ("adapters", "rollcall_adapters")):
        if (folder := checkout / "clients" / name).exists():
            printed = subprocess.check_output([sys.executable, HERE / "python_names.py", package], text=True, timeout=120,
                                              env=clean_environment({"PYTHONPATH": str(folder)}))
            lines += [f"{name} {line}" for line in printed.splitlines()]
    return lines


def of_javascript_package(checkout: Path) -> list[str]:
    """The names of the discord.js adapter in this checkout. It needs Node.js."""
    printed = subprocess.check_output(["node", HERE / "javascript_names.js", checkout / "clients" / "discord.js"], text=True,
                                      timeout=120, env=clean_environment())
    return [f"{JAVASCRIPT}{line}" for line in printed.splitlines()]


def missing(recorded: set[str], offered: set[str]) -> list[str]:
    """The recorded lines that are not offered. A field that was null may have any type."""
    nulls = {line.rpartition(": ")[0] + ": null" for line in offered}
    return sorted(recorded - offered - nulls)
