# For GitHub, Gitea and Forgejo: the same tests as on a developer's machine, shared between three runners.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-26.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1/3, 2/3, 3/3]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v6
      - uses: actions/setup-go@v6
        with: {go-version-file: bench/examples/go/go.mod}
      - uses: actions/setup-node@v6
        with: {node-version: "26"}
      # Installs a JDK 25, Maven and the clients of the tests.
      - run: sudo --preserve-env=CI env "PATH=$PATH" .ci/run --shard ${{ matrix.shard }}
  # The two commands of the README, as an ordinary user, with Apple's bash 3.2 and without JAVA_HOME.
  macos:
    # Other forges have no such runner, and the job would wait for ever.
    if: github.server_url == 'https://github.com'
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - run: |
          unset JAVA_HOME
          export PATH=/bin:/usr/bin:$PATH
          ./ninebark test
          ./ninebark server &
          curl --fail --retry 60 --retry-delay 2 --retry-all-errors http://127.0.0.1:9000/minio/health/ready
          kill $!
          wait $!
