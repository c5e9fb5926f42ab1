"""The parts of scripts/probe-discord. Start at `run.py`."""
