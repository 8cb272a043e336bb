# Every night: the full run of CI with new seeds, a campaign in the simulation, in shards that are merged into one result, and one of real processes and of containers each.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      minutes:
        description: How long each part hunts, at most 320
        type: string
        default: '60'

permissions:
  contents: read

jobs:
  full:
    name: full run, ${{ matrix.part }}
    # Earlier versions of Ubuntu lack the version of clang that scripts/check-native.sh names.
    runs-on: ubuntu-26.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        part:
          - package fuzz
          - processes
          - containers
          - simulation
          - release
          - suites --shard 1/6
          - suites --shard 2/6
          - suites --shard 3/6
          - suites --shard 4/6
          - suites --shard 5/6
          - suites --shard 6/6
    steps:
      - uses: actions/checkout@v7
        with:
          # npm run same-verdicts builds the last release from git.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      # It installs Kubernetes.
      - uses: mamba-org/setup-micromamba@v3
        if: startsWith(matrix.part, 'suites')
      # All shards get the same seed.
      - run: sudo env "PATH=$PATH" .ci/run --all --seed ${{ github.run_number }} ${{ matrix.part }}

  hunt:
    name: ${{ matrix.env }} ${{ matrix.shard }}
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      # One part that finds something must not keep the others from finding more.
      fail-fast: false
      matrix:
        env: [sim]
        shard: ['1/4', '2/4', '3/4', '4/4']
        include:
          - env: local
            shard: '1/1'
          - env: docker
            shard: '1/1'
    env:
      MINUTES: ${{ inputs.minutes || '60' }}
      PART: ${{ matrix.env }}-${{ strategy.job-index }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      - run: npm ci
      - name: What real processes need
        if: matrix.env == 'local'
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends nftables iproute2 faketime
      # What earlier nights measured, for the trends.
      - uses: actions/cache/restore@v6
        with:
          path: store/campaigns.sqlite
          key: trends-${{ env.PART }}-${{ github.run_id }}
          restore-keys: trends-${{ env.PART }}-
      - name: Hunt
        # The merged result decides for the shards of the simulation.
        continue-on-error: ${{ matrix.env == 'sim' }}
        run: >-
          ${{ matrix.env == 'local' && 'sudo --preserve-env=GITHUB_STEP_SUMMARY,GITHUB_SHA env "PATH=$PATH"' || '' }}
          npx --no-install harness campaign .ci/campaigns/${{ matrix.env }}.yaml --shard ${{ matrix.shard }}
          --seed ${{ github.run_number }} --minutes "$MINUTES" --extra-minutes 20 --junit junit.xml
      - uses: actions/cache/save@v6
        if: always()
        with:
          path: store/campaigns.sqlite
          key: trends-${{ env.PART }}-${{ github.run_id }}
      - uses: actions/upload-artifact@v7
        id: artifact
        if: always()
        with:
          name: ${{ env.PART }}
          # A campaign keeps the runs that failed, and no others.
          path: |
            store/
            junit.xml
          retention-days: 30
          overwrite: true
      - name: Link the report
        if: always() && matrix.env != 'sim' && steps.artifact.outputs.artifact-url != ''
        env:
          URL: ${{ steps.artifact.outputs.artifact-url }}
        run: echo "[Download the reports]($URL), unpack them, and open report.html in the campaign's folder under campaigns." >>"$GITHUB_STEP_SUMMARY"

  result:
    name: sim, all shards
    needs: hunt
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: '26'
          cache: npm
      - run: npm ci
      - uses: actions/download-artifact@v8
        with:
          pattern: sim-*
          path: shards
      # Earlier nights, to tell which bugs are new.
      - uses: actions/cache/restore@v6
        with:
          path: store/campaigns.sqlite
          key: trends-result-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: trends-result-
      - run: npx --no-install harness campaign merge shards --extra-minutes 20 --junit junit.xml
      - uses: actions/cache/save@v6
        if: always()
        with:
          path: store/campaigns.sqlite
          key: trends-result-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        id: artifact
        if: always()
        with:
          name: result
          path: |
            store/
            junit.xml
          retention-days: 30
          overwrite: true
      - name: Link the report
        if: always() && steps.artifact.outputs.artifact-url != ''
        env:
          URL: ${{ steps.artifact.outputs.artifact-url }}
        run: echo "[Download the reports]($URL), unpack them, and open report.html in the campaign's folder under campaigns." >>"$GITHUB_STEP_SUMMARY"
