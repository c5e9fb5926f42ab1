"""When a job replaces another."""

import functools
import math

import pytest
from rollcall_adapters.together.jobs import Jobs

MODULE = """
class Feed:
    def __init__(self, name): self.name = name
    def poll(self): return self.name

def closure(name):
    def poll(): return name
    return poll

def default(name):
    def poll(name=name): return name
    return poll

def echo(name): return name
def anonymous(name): return lambda: name
def method(name): return Feed(name).poll
def partial(name): return functools.partial(echo, name)
def decorated(name): return decorate(closure(name))
"""
WAYS = ["closure", "default", "anonymous", "partial", "decorated"]


def load() -> dict:
    module = {"__name__": "feeds", "__spec__": object(), "functools": functools,
              "decorate": lambda function: functools.wraps(function)(lambda: function())}
    exec(MODULE, module)
    return module


def add(jobs: Jobs, make, names: str) -> str:
    for name in names:
        jobs.add(60, make(name))
    return "".join(job.function() for job in jobs if job.due < math.inf)


@pytest.mark.parametrize("way", [*WAYS, "method"])
def test_jobs_from_one_function_stay_until_their_module_is_loaded_again(way):
    assert add(jobs := Jobs(), load()[way], "abc") == "abc"
    assert add(jobs, load()[way], "ad") == "ad"


@pytest.mark.parametrize("way", WAYS)
def test_a_ready_handler_that_runs_again_adds_no_job(way):
    assert add(Jobs(), load()[way], "abab") == "ab"


def test_a_new_instance_of_a_cog_replaces_its_job():
    (module := load())["Feed"].__cog_name__ = "Feed"
    assert add(Jobs(), module["method"], "ab") == "b"
