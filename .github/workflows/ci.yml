# All checks are in .ci/run, so that they also run on a developer's machine.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The stages install Debian packages as root. Drills need network namespaces and /dev/shm.
      image: golang:1.26-trixie
      options: --init --privileged --shm-size 4g
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the stage upgrade builds the last release
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: bash .ci/run
