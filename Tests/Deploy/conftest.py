"""The helpers of the conformance tests."""

import sys
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1] / "Conformance"))
pytest.register_assert_rewrite("test_deploy")
