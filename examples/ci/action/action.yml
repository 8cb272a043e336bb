# Use it after npm ci. The first step is for services that use postgres or redis:
#
#   - run: sudo apt-get update && sudo apt-get install --yes gcc libc6-dev postgresql redis-server
#   - uses: ./node_modules/consistency-harness/examples/ci/action
#     with:
#       target: ./target.yaml
name: Test with faults
description: Runs a campaign on your own target, keeps the failing runs as an artifact, and fails unless it is valid.

inputs:
  target:
    description: Path of the target file
    required: true
  minutes:
    description: How long to search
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
    description: Name of the artifact with the failing runs; each job of a matrix needs its own
    default: harness

outputs:
  verdict:
    description: valid, invalid, unknown or error
    value: ${{ steps.campaign.outputs.verdict }}
  store:
    description: Folder with the failing runs and their reports
    value: ${{ steps.campaign.outputs.store }}

runs:
  using: composite
  steps:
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
      run: |
        store=$(mktemp -d "$RUNNER_TEMP/harness-XXXXXX")
        echo "store=$store" >>"$GITHUB_OUTPUT"
        words=("--target=$INPUT_TARGET" "--minutes=$INPUT_MINUTES" "--seed=$INPUT_SEED" "--store=$store")
        if [ -n "$INPUT_ENV" ]; then words+=("--env=$INPUT_ENV"); fi
        if [ -n "$INPUT_NEMESIS" ]; then words+=("--nemesis=$INPUT_NEMESIS"); fi
        while IFS= read -r word; do
          if [ -n "$word" ]; then words+=("$word"); fi
        done <<<"$INPUT_ARGUMENTS"
        code=0
        npx --no-install consistency-harness campaign "${words[@]}" || code=$?
        # Without a summary no campaign has ended: npx also exits with 1 if the package is not installed.
        summaries=("$store"/campaigns/*/summary.json)
        if [ ! -e "${summaries[0]}" ] && [ "$code" -le 2 ]; then code=254; fi
        verdicts=(valid invalid unknown)
        echo "verdict=${verdicts[$code]:-error}" >>"$GITHUB_OUTPUT"
        exit "$code"
    - if: failure() && steps.campaign.outputs.store != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ steps.campaign.outputs.store }}
        if-no-files-found: ignore
        overwrite: true
