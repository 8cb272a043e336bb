# Every change: the two commands of the README on every Node that people use, and the merge check once.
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
    name: README on ${{ matrix.os }}, Node ${{ matrix.node }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        node: ['24', '26', '22', '20.19']
        include:
          - os: macos-latest
            node: '24'
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npx harness test --nemesis partition
      - run: npm test

  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: '24'
          cache: npm
      # Packages are installed and namespaces made: both take root. sudo would replace the PATH, which has our Node.js.
      - run: sudo env "PATH=$PATH" .ci/run
