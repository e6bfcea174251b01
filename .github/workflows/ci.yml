name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 4 * * 1"

permissions:
  contents: read

jobs:
  gate:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm # as root on Debian, the gate installs what it needs
      # Its cases make network namespaces, and it builds an image. Without an init, killed programs stay as zombies.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$PWD" && apt-get update -q && apt-get install -q -y bzip2
      - uses: actions/setup-node@v7 # for onnxruntime
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3 # for the current PyTorch
      - run: .ci/run

  vulnerabilities:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    container: golang:1.27-bookworm # the gate's, since the standard library's vulnerabilities depend on the release of Go
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$PWD"
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./...
