# A campaign on four machines. Add this to .gitlab-ci.yml, and a schedule under Build > Pipeline schedules.
# It needs campaign.yaml in your project (there is one next to this file), and the harness in its package.json.
# Commit the files of bugs to ./regressions: each night replays them. A job for merge requests can do that, too:
#
#   npx --no-install consistency-harness replay regressions --junit junit.xml
#
# The container of a job usually has no network namespaces, so your programs run only with `env: sim`. To run them
# as real processes, which can then call real hosts, set the variable HARNESS_ALLOW_OPEN_NETWORK=1.
#
# For {{secret.TOKEN}} in a target or an address, add the masked variable TOKEN under Settings > CI/CD > Variables. Each
# job gets it from there. If you protect the variable, the schedule must run on a protected branch.
hunt:
  image: node:26
  stage: test
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
  parallel: 4
  # Longer than the installation, --minutes and --extra-minutes together, because a job that times out uploads nothing.
  timeout: 90 minutes
  # The job `result` decides.
  allow_failure: true
  retry:
    max: 1
    when: runner_system_failure
  script:
    # For services that use postgres or redis. The harness starts its own servers.
    - apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes gcc libc6-dev postgresql redis-server
    - npm ci
    # Build your server here, in both jobs, because the harness only starts it. Install its toolchain first.
    # - make
    - npx --no-install consistency-harness campaign campaign.yaml --minutes 60 --extra-minutes 20 --seed "$CI_PIPELINE_ID" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --store "shards/$CI_NODE_INDEX"
  artifacts:
    when: always
    expire_in: 7 days
    paths: [shards]

result:
  image: node:26
  stage: deploy
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule"
      when: always
  dependencies: [hunt]
  timeout: 30 minutes
  # Earlier nights, for the trends and to tell which failures are new.
  cache:
    key: harness
    when: always
    paths: [store/campaigns.sqlite]
  script:
    # The merge may repeat a failing run.
    - apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes gcc libc6-dev postgresql redis-server
    - npm ci
    # Build your server here, in both jobs, because the harness only starts it. Install its toolchain first.
    # - make
    - npx --no-install consistency-harness campaign merge shards --extra-minutes 20 --junit junit.xml
  # A link on the page of the job. Without GitLab Pages, download the artifacts and open the file there.
  after_script:
    - |
      for page in store/campaigns/*/report.html; do
        [ -e "$page" ] || continue
        printf '{"harness":[{"external_link":{"label":"Report of the night","url":"%s"}}]}' "$CI_JOB_URL/artifacts/file/$page" >annotations.json
      done
  artifacts:
    when: always
    expire_in: 30 days
    paths: [store]
    reports:
      junit: junit.xml
      annotations: annotations.json
