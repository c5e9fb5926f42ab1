"""Fixtures of the exercise book."""

from __future__ import annotations


import pytest

import networks
from company import Company


@pytest.fixture(scope="module")
def company(request, tmp_path_factory):
    """Five hosts, each with a node and a bot. A chapter leaves them as it found them."""
    if not networks.available():
        pytest.skip("needs root and network namespaces")
    made = Company(tmp_path_factory.mktemp("company"), request.config.getoption("--pictures"))
    try:
        yield made.build()
    finally:
        made.close()


@pytest.fixture(autouse=True)
def truth(company):
    """After each chapter, compares all that was said with what Discord saw."""
    company.watch.forget()
    yield
    mistakes = company.watch.mistakes()
    assert not mistakes, "\n".join(mistakes)
