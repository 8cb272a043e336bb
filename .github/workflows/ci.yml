# Every change: the two commands of the README on every Node that people use, and the merge check in four shards.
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
        node: ['26', '24', '22', '20.19']
        include:
          - os: macos-latest
            node: '26'
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: npm ci
      - run: npx harness test --nemesis partition
      - run: npm test

  shard:
    name: merge check ${{ matrix.shard }}
    # A later Ubuntu may lack the version of clang that scripts/check-native.sh names.
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        shard: ['1/4', '2/4', '3/4', '4/4']
    steps:
      - uses: actions/checkout@v7
        with:
          # --since needs the base of the pull request.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      # Packages are installed and namespaces made: both take root. sudo would replace the PATH, which has our Node.js.
      - run: sudo env "PATH=$PATH" .ci/run --shard ${{ matrix.shard }} --since "$BASE"
        env:
          # Empty for a push, which leaves out nothing: the check of the push before it may have been cancelled.
          BASE: ${{ github.event.pull_request.base.sha }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: times-${{ strategy.job-index }}
          path: .ci/results/times.json
          include-hidden-files: true
          retention-days: 30
          overwrite: true

  # The one job that a protected branch has to require.
  gate:
    needs: shard
    # A job that is skipped would count as passed.
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - run: test "$RESULT" = success
        env:
          RESULT: ${{ needs.shard.result }}
