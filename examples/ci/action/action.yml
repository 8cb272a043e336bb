# Use it after npm ci. The first step is for services that use postgres or redis. The second allows the network
# namespaces that real processes of your programs need:
#
#   - run: sudo apt-get update && sudo apt-get install --yes gcc libc6-dev postgresql redis-server nftables
#   - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
#   - run: make # builds your server, which the harness only starts
#   - uses: ./node_modules/consistency-harness/examples/ci/action
#     with:
#       target: ./target.yaml
name: Test with faults
description: Runs a campaign on your own target, keeps its reports as an artifact, and fails unless it is valid or only accepted bugs failed.

inputs:
  target:
    description: Path of the target file
    required: true
  minutes:
    description: How long to search; replays, shrinking and reports get up to 20 more, unless the arguments have --extra-minutes
    default: '5'
  env:
    description: Where the cluster runs, such as local; by default in the simulation, if the target can run there
    default: ''
  nemesis:
    description: Faults to choose from, such as partition,kill; by default all
    default: ''
  seed:
    description: Seed of the campaign
    default: ${{ github.run_number }}
  arguments:
    description: More arguments of harness campaign, one on each line, such as --nodes=3
    default: ''
  working-directory:
    description: Folder of the project
    default: .
  artifact:
    description: Name of the artifact with the reports, and of the cache of earlier campaigns; without commas, and each target or job of a matrix needs its own
    default: harness

outputs:
  verdict:
    description: valid, accepted (only accepted bugs failed), invalid, unknown or error
    value: ${{ steps.campaign.outputs.verdict }}
  store:
    description: Folder with the failing runs and their reports
    value: ${{ steps.campaign.outputs.store }}

runs:
  using: composite
  steps:
    # Earlier campaigns, to tell which bugs are new. A cache needs the same path each time, and the store has a new one.
    - uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/harness-history/${{ inputs.artifact }}/campaigns.sqlite
        key: harness-action/${{ inputs.artifact }}/${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: harness-action/${{ inputs.artifact }}/
    - id: campaign
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      # Inputs arrive as variables. Inside the script, the shell would execute them.
      env:
        INPUT_TARGET: ${{ inputs.target }}
        INPUT_MINUTES: ${{ inputs.minutes }}
        INPUT_ENV: ${{ inputs.env }}
        INPUT_NEMESIS: ${{ inputs.nemesis }}
        INPUT_SEED: ${{ inputs.seed }}
        INPUT_ARGUMENTS: ${{ inputs.arguments }}
        INPUT_ARTIFACT: ${{ inputs.artifact }}
      run: |
        store=$(mktemp -d "$RUNNER_TEMP/harness-XXXXXX")
        echo "store=$store" >>"$GITHUB_OUTPUT"
        history=$RUNNER_TEMP/harness-history/$INPUT_ARTIFACT
        mkdir -p "$history"
        if [ -e "$history/campaigns.sqlite" ]; then cp "$history/campaigns.sqlite" "$store"; fi
        words=("--target=$INPUT_TARGET" "--minutes=$INPUT_MINUTES" "--seed=$INPUT_SEED" "--store=$store")
        if [ -n "$INPUT_ENV" ]; then words+=("--env=$INPUT_ENV"); fi
        if [ -n "$INPUT_NEMESIS" ]; then words+=("--nemesis=$INPUT_NEMESIS"); fi
        if [[ $INPUT_ARGUMENTS != *--extra-minutes* ]]; then words+=(--extra-minutes=20); fi
        while IFS= read -r word; do
          if [ -n "$word" ]; then words+=("$word"); fi
        done <<<"$INPUT_ARGUMENTS"
        code=0
        npx --no-install consistency-harness campaign "${words[@]}" || code=$?
        if [ -e "$store/campaigns.sqlite" ]; then cp "$store/campaigns.sqlite" "$history"; fi
        # Without a summary no campaign has ended: npx also exits with 1 if the package is not installed.
        summaries=("$store"/campaigns/*/summary.json)
        if [ ! -e "${summaries[0]}" ] && [ "$code" -le 2 ]; then code=254; fi
        verdicts=(valid invalid unknown)
        if [ "$code" = 0 ] && [ "$(node -p 'String(require(process.argv[1]).valid)' "${summaries[0]}")" != true ]; then verdicts=(accepted); fi
        echo "verdict=${verdicts[$code]:-error}" >>"$GITHUB_OUTPUT"
        exit "$code"
    - if: always() && steps.campaign.outputs.store != ''
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/harness-history/${{ inputs.artifact }}/campaigns.sqlite
        key: harness-action/${{ inputs.artifact }}/${{ github.run_id }}-${{ github.run_attempt }}
    - id: artifact
      if: always() && steps.campaign.outputs.store != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ steps.campaign.outputs.store }}
        if-no-files-found: ignore
        overwrite: true
    - name: Link the report
      if: always() && steps.artifact.outputs.artifact-url != ''
      shell: bash
      env:
        URL: ${{ steps.artifact.outputs.artifact-url }}
      run: echo "[Download the reports]($URL), unpack them, and open report.html in the campaign's folder under campaigns." >>"$GITHUB_STEP_SUMMARY"
