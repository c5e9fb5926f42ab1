"""Prints the public names of the package in its argument with their parameters, and the variables that it reads."""

from __future__ import annotations

import importlib
import inspect
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

PACKAGE = importlib.import_module(sys.argv[1])


def of_function(name: str, function: Any) -> Iterator[str]:
    yield f"{name} is {'a coroutine' if inspect.iscoroutinefunction(function) else 'a function'}"
    required = []
    for position, parameter in enumerate(inspect.signature(function).parameters.values()):
        if parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
            yield f"{name} takes {parameter.kind.description} arguments"
            continue
        if parameter.kind != parameter.POSITIONAL_ONLY:
            yield f"{name} takes {parameter.name} by name"
        if parameter.kind != parameter.KEYWORD_ONLY:
            yield f"{name} takes {parameter.name} at {position}"
        if parameter.default is parameter.empty:
            required.append(parameter.name)
    yield f"{name} requires ({', '.join(required)})"


def of_class(name: str, kind: type) -> Iterator[str]:
    for base in kind.__mro__:
        package = base.__module__.split(".")[0]
        if package != PACKAGE.__name__:
            if package in ("builtins", "discord"):
                yield f"{name} derives from {package}.{base.__name__}"
            continue
        assigned = re.findall(r"self\.(\w+)(?=(?:, self\.\w+)* = )", inspect.getsource(base))
        for member in {*vars(base), *inspect.get_annotations(base), *assigned}:
            if member.startswith("_") and member not in ("__init__", "__aenter__", "__aexit__"):
                continue
            if inspect.isroutine(value := getattr(kind, member, None)):
                yield from of_function(f"{name}.{member}", value)
            else:
                yield f"{name}.{member}"


def of_package() -> Iterator[str]:
    for name in PACKAGE.__all__:
        value = getattr(PACKAGE, name)
        yield name
        if inspect.isclass(value):
            yield from of_class(name, value)
        elif callable(value):
            yield from of_function(name, value)
    for source in Path(PACKAGE.__file__).parent.rglob("*.py"):
        for variable in re.findall(r'environ(?:\.get\(|\[)"(\w+)"', source.read_text()):
            yield f"variable {variable}"


if __name__ == "__main__":
    for line in of_package():
        print(line)
