# For GitHub, Gitea and Forgejo: the long tests, with new seeds.
name: soak
on:
  schedule: [{cron: "17 1 * * *"}]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    runs-on: ubuntu-26.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        tests: [--soak --shard 1/2, --soak --shard 2/2, EnduranceIT]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v6
      - uses: actions/setup-go@v6
        with: {go-version-file: bench/examples/go/go.mod}
      - uses: actions/setup-node@v6
        with: {node-version: "26"}
      - run: sudo --preserve-env=CI env "PATH=$PATH" .ci/run ${{ matrix.tests }}
