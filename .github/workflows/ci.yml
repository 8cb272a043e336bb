# Every change: the two commands of the README on Linux and macOS, and the merge check.
name: ci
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
  HARNESS_SEED: '1'

jobs:
  newcomer:
    name: README on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      - run: npm ci
      - run: npx harness test --nemesis partition
      - run: npm test

  # The job that a protected branch has to require.
  gate:
    name: merge check
    # Earlier versions of Ubuntu lack the version of clang that scripts/check-native.sh names.
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      # Packages are installed and namespaces made: both take root. sudo would replace the PATH, which has our Node.js.
      - run: sudo env "PATH=$PATH" .ci/run
