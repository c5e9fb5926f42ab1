# This workflow passes actionlint, but has never run on GitHub.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
env:
  # Otherwise the tests of discord.js would be skipped if npm fails.
  REQUIRE_DISCORD_JS: "1"
jobs:
  test:
    timeout-minutes: 90
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3.1-bookworm
      # The tests create network namespaces, and need an init process to reap orphans.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests take the adapters of earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: test-logs
          path: .build/test-logs
          include-hidden-files: true
