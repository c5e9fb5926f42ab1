"""The parts of the fake Discord. README.md lists its rules. "Assumed" marks what Discord's documentation leaves open."""
