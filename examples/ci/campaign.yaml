# What the nightly jobs in this folder run. Copy it to the root of your project, and name your own target file.
# `npx --no-install harness campaign --help` explains the fields. What you leave out is drawn anew for each run.
minutes: 60
entries:
  - target: ./target.yaml
    nemesis: [partition, kill, pause]
    # A server that is not a Node.js program runs as real processes, unless you add this line:
    # env: sim
  # A test cluster that is already running. The job must set the variable TOKEN.
  # - target: ./target.yaml
  #   env: existing
  #   addresses: ['https://tester:{{secret.TOKEN}}@staging.example.com:8443']
  #   runs: 5
