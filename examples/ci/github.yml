# A campaign on four machines, every night. Copy this file to .github/workflows/nightly.yml.
# It needs campaign.yaml in your project (there is one next to this file), and the harness in its package.json.
# Commit the files of bugs to ./regressions: each night replays them. A job for pull requests can do that, too:
#
#   npx --no-install consistency-harness replay regressions --junit junit.xml
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  hunt:
    runs-on: ubuntu-latest
    # Longer than the installation, --minutes and --extra-minutes together.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Build your server here, in both jobs, because the harness only starts it. Set up its toolchain first.
      # - run: make
      # For services that use postgres or redis. The harness starts its own servers.
      - run: sudo apt-get update && sudo apt-get install --yes gcc libc6-dev postgresql redis-server nftables
      # Real processes of your programs need network namespaces, which Ubuntu restricts.
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      # The exit codes 1 and 2 are results, which the job `result` judges.
      - run: npx --no-install consistency-harness campaign campaign.yaml --minutes 60 --extra-minutes 20 --seed "$SEED" --shard "$SHARD" || [ $? -le 2 ]
        env:
          SEED: ${{ github.run_number }}
          SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
          # For {{secret.TOKEN}} in a target or an address. Add it under Settings > Secrets and variables > Actions.
          TOKEN: ${{ secrets.TOKEN }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: store
          overwrite: true
          retention-days: 7

  result:
    needs: hunt
    # Also if a machine was lost: a job that is skipped would count as passed.
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # Build your server here, in both jobs, because the harness only starts it. Set up its toolchain first.
      # - run: make
      # The merge may repeat a failing run.
      - run: sudo apt-get update && sudo apt-get install --yes gcc libc6-dev postgresql redis-server nftables
      # Real processes of your programs need network namespaces, which Ubuntu restricts.
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: shards
      # Earlier nights, for the trends and to tell which failures are new.
      - uses: actions/cache/restore@v6
        with:
          path: store/campaigns.sqlite
          key: harness-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: harness-
      - run: npx --no-install consistency-harness campaign merge shards --extra-minutes 20
      - uses: actions/cache/save@v6
        if: always()
        with:
          path: store/campaigns.sqlite
          key: harness-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v7
        id: artifact
        if: always()
        with:
          name: result
          path: store
          overwrite: true
          retention-days: 30
      - name: Link the report
        if: always() && steps.artifact.outputs.artifact-url != ''
        env:
          URL: ${{ steps.artifact.outputs.artifact-url }}
        run: echo "[Download the reports]($URL), unpack them, and open report.html in the campaign's folder under campaigns." >>"$GITHUB_STEP_SUMMARY"
