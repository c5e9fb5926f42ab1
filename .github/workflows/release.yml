# Tests a tag, and keeps its packages and its manual as artifacts, for a maintainer to publish.
# This workflow passes actionlint, but has never run on GitHub.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
env:
  # Otherwise the tests of discord.js would be skipped if npm fails.
  REQUIRE_DISCORD_JS: "1"
jobs:
  release:
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: swift:6.3.1-bookworm
      # The tests create network namespaces, and need an init process to reap orphans.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests take the adapters and the agent of earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/check
      - run: scripts/test --all
      - run: scripts/package
      - run: scripts/site
        env:
          SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-artifact@v5
        with:
          name: release-${{ runner.arch }}
          path: |
            .build/packages
            .build/site
          include-hidden-files: true
          if-no-files-found: error
      - if: failure()
        uses: actions/upload-artifact@v5
        with:
          name: test-logs-${{ runner.arch }}
          path: .build/test-logs
          include-hidden-files: true
