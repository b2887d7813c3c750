# This workflow passes actionlint, but it has not run on GitHub yet. Starling has never been tested
# on macOS, and its Windows tests have run only under Wine. The macOS and Windows jobs may therefore
# need fixes after their first run.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  full:
    name: Full pipeline (Debian)
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 180 || 90 }}
    container:
      image: node:26-bookworm
      # The tests create network namespaces and run buildah.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade tests build the previous release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The package tests clone the checkout. In a container the checkout belongs to another user,
      # so Git refuses to use it unless it is marked as safe.
      - run: git config --global --add safe.directory '*'
      - run: .ci/run
        env:
          STARLING_CI_LOGS: /tmp/ci-logs
          STARLING_THOROUGH: ${{ github.event_name == 'schedule' && '1' || '0' }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: ci-logs
          path: /tmp/ci-logs

  test:
    name: Tests (${{ matrix.os }})
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest, macos-latest]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      # On the other systems, the tests that use redis-py are skipped.
      - run: sudo apt-get update && sudo apt-get install -y python3-pytest python3-redis
        if: runner.os == 'Linux'
      - run: npm ci
      - run: npm test
      - run: npm test -- --unit
        if: ${{ !cancelled() }}
      - run: npm test -- --system
        if: ${{ !cancelled() }}
      - run: npm test -- --clients
        if: ${{ !cancelled() }}

  quality:
    name: Lint and coverage
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run tidy
      - run: shellcheck .ci/run .ci/long .ci/*.sh test/conformance/*.sh
      - run: npm run coverage
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: coverage
