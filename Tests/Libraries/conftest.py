"""Fixtures of the tests with other libraries."""

import pytest
from library_pool import Pool


@pytest.fixture
def new_pool(own, tmp_path):
    return lambda shard_count, max_concurrency: own(Pool(tmp_path, shard_count, max_concurrency))
