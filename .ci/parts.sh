# The steps of .ci/run. What a part lists without `is_full` belongs to the merge check, and must depend neither on luck nor on the
# speed of the machine. A step needs no earlier one, because the full run takes them in any order. Its seed is HARNESS_SEED.

PARTS=(readme containers package versions simulation fuzz suites browser processes soak)

packages_of() {
  local faults='nftables iproute2 faketime util-linux procps python3'
  local servers='etcd-server redis-server postgresql zookeeper nats-server'
  local databases='postgresql redis-server gcc libc6-dev'
  case $1 in
    readme | soak) echo "$faults" ;;
    package) echo "$faults gcc libc6-dev clang-format-14 clang-tidy-14" ;;
    versions) echo "$faults $databases $(size nats-server '')" ;;
    suites) echo "$faults $servers $databases g++ nginx openssh-server openssl sudo" && toolchains ;;
    processes) echo "$faults $servers" ;;
    # docker.io conflicts with the packages of Docker CE, which GitHub's machines have.
    containers) echo "$faults curl" && { has_engine || echo docker.io; } ;;
    browser) has_chromium || echo chromium ;;
    simulation) echo "$databases" && if is_full; then toolchains; fi ;;
  esac
}

# For the examples in lockstep. Go fetches the version of itself that an example names.
toolchains() {
  command -v go >/dev/null || echo golang-go
  is_full || return 0
  command -v cargo >/dev/null || echo cargo
  command -v mvn >/dev/null || echo maven default-jdk-headless
}

# The first number in the full run, and the second one in the merge check.
size() { if is_full; then echo "$1"; else echo "$2"; fi; }

harness() { node bin/harness.js "$@"; }
harness_test() { harness test "$@" --store "$work/store"; }
seeded() { "$@" --seed "$HARNESS_SEED"; }
requiring() { HARNESS_REQUIRE+=,$1 "${@:2}"; }
# Runs a command of Vitest, and keeps its report and the times of its files.
counted() { "$@" --reporter=default --reporter=json --reporter=./.ci/times-reporter.mjs --outputFile.json="$STEP_REPORT"; }
vitest() { counted node_modules/.bin/vitest run "$@"; }

# Expects another exit code than 0, for runs in which the harness must find a known bug.
ends_with() {
  local wanted=$1 code=0
  shift
  "$@" || code=$?
  ((code == wanted)) || { printf 'expected exit code %d, got %d\n' "$wanted" "$code" && return 1; }
}

part_readme() { lane=$(size '' quick) documents=yes step 'the commands of the README, as a newcomer' readme_commands; }

part_package() {
  lane=lint documents=yes step 'lint and types' npm run check
  lane=lint step 'format and warnings of the native layer' scripts/check-native.sh format
  if is_needed clang-tidy; then lane=lint step 'clang-tidy on the native layer' scripts/check-native.sh tidy; fi
  is_needed package || return 0
  lane=package documents=yes step 'package in empty projects' npm run try-package -- ${all:+--real-time --git}
}

# More workers than cores, because suites with real processes mostly wait.
with_spare_workers() { VITEST_MAX_WORKERS=$(($(nproc) + 2)) "$@"; }

# Its table takes over an hour, so the full run divides it.
VERDICTS_SUITE=harness/testing/equal-verdicts/whole.slow.test.ts
in_shard() { HARNESS_TABLE_SHARD=$1 "${@:2}"; }

suite_steps() {
  local command=(requiring servers,ssh vitest "$PWD/$1") shard documents=
  if reads_documents "$1"; then documents=yes; fi
  if [[ $1 == "$VERDICTS_SUITE" ]]; then
    for shard in {1..12}/12; do lane=$shard step "$1, shard $shard" in_shard "$shard" "${command[@]}"; done
  else
    lane=$1 step "$1" "${command[@]}"
  fi
}

# suites NAME FILE...: the full run has a step for each file, so that it can stop after any of them.
suites() {
  if is_full; then
    for file in "${@:2}"; do suite_steps "$file"; done
  elif (($# > 1)); then
    files=${*:2} step "$1" with_spare_workers requiring servers,ssh vitest --project 'slow*'
  fi
}

DISK_SUITE=harness/environments/local/disk/disk.slow.test.ts
browser_suites() { sources '*.slow.test.ts' | xargs grep -ls 'testing/browser\.ts\|'"'\.\./browser\.ts"; }
ssh_suites() { sources '*.slow.test.ts' | xargs grep -ls 'testing/environments/lab\.ts'; }
container_tests() { sources '*.test.ts' | xargs grep -ls 'testing/environments/docker\.ts'; }

part_suites() {
  local others=(-e "$(browser_suites)" -e "$DISK_SUITE" -e "$(in_checkout ls-files --deleted)")
  is_needed ssh || others+=(-e "$(ssh_suites)")
  suites 'slow suites' $(sources '*.slow.test.ts' | grep -vFx "${others[@]}")
}

part_browser() {
  local pattern=.
  # These always run, because most of their tests are about commands.
  is_needed browser || pattern='/(campaign-page|inspect-node|shown-history)\.'
  lane=browser suites 'suites in a browser' $(browser_suites | grep -E "$pattern")
}

# 77 is the exit code of a step that this machine cannot run.
disk_suite() { if has_fuse; then vitest "$DISK_SUITE"; else echo 'this machine has no FUSE' && return 77; fi; }

part_processes() {
  lane=disks step "$DISK_SUITE" disk_suite
  is_full || return 0
  for target in raft locks quorum; do
    step "$target: real processes" harness_test --env local --target "$target" \
      --nemesis partition,pause,kill,clock --nemesis-interval 3 --time-limit 18
  done
  step 'raft: members change in real processes' harness_test --env local --nodes 6 --members 4 \
    --nemesis operator,partition,kill --time-limit 30
  step 'elections: real processes' harness_test --env local --target elections \
    --workload greatest-leader --nemesis partition,pause,kill --time-limit 20
  # In real time, each run shows some of these bugs with a probability of about one third.
  step 'planted bugs: real processes' seeded harness bugs raft --env local --max-runs 40 \
    --bug log-not-synced --bug candidate-log-not-compared --bug stale-leader-serves-reads --bug leader-not-counted
  # Debian's etcd has a bug that clients rarely notice if they stay with their nodes (docs/found.md).
  step 'etcd: real processes' harness_test --env local --target etcd --failover 0 \
    --nemesis partition,pause,kill,clock --time-limit 30
  step 'ZooKeeper: real processes' harness_test --env local --nodes 3 --target zookeeper \
    --nemesis partition,pause,kill,clock --time-limit 30
  step 'PostgreSQL: real processes' harness_test --env local --nodes 3 --target postgres --replication sync \
    --nemesis kill:primaries@10 --time-limit 40
  step 'Multi-Paxos: real processes' harness_test --env local --target multi-paxos \
    --nemesis partition,pause,kill --time-limit 20
  step 'Redis: loses acknowledged writes' ends_with 1 harness_test --env local --target redis \
    --nemesis partition:primaries --time-limit 15 --test-count 3
  step 'examples/http-kv: stale reads' ends_with 1 harness_test \
    --target examples/http-kv/target.yaml --env local --nodes 3 --time-limit 5
}

no_containers_left() { [ -z "$(docker ps -aq --filter label=harness.run; docker network ls -q --filter label=harness.run; docker volume ls -q --filter label=harness.run)" ]; }

with_containers() {
  [[ -e $work/images ]] || make_images
  touch "$work/images"
  requiring docker "$@"
  no_containers_left || { echo 'containers, networks or volumes were left behind' && return 1; }
}
container_step() { step "$1" with_containers "${@:2}"; }

part_containers() {
  is_needed containers || return 0
  # One file at a time, because each expects that no other containers run. Their other tests run in the other parts.
  lane=$(size '' containers) container_step 'tests with containers' vitest --no-file-parallelism -t 'docker|containers' \
    $(container_tests)
  is_full || return 0
  for target in raft locks quorum; do
    container_step "$target: containers" harness_test --env docker --target "$target" \
      --nemesis partition,pause,kill,clock --nemesis-interval 3 --time-limit 18
  done
  container_step 'planted bugs: containers' seeded harness bugs raft --env docker --max-runs 40 \
    --bug answered-before-replication
  container_step 'etcd: containers' harness_test --env docker --target etcd --image harness/etcd:local --failover 0 \
    --nemesis partition,pause,kill,clock --time-limit 30
  container_step 'Redis in containers: loses acknowledged writes' ends_with 1 harness_test --env docker --target redis \
    --image harness/redis:local --nodes 3 --nemesis partition:primaries --time-limit 15 --test-count 3
  container_step 'examples/http-kv in containers: stale reads' ends_with 1 harness_test \
    --target examples/http-kv/target.yaml --env docker --nodes 3 --time-limit 5
}

# The examples of docs/tutorials/when-you-do-not-need-consensus.md.
ALTERNATIVES=(
  two-generals/target.ts
  commit-wait/target.ts
  longest-chain/target.ts
  stake/target.ts
  crdts/target.ts
  hierarchy/target.ts
  saga/target.yaml
)

part_simulation() {
  lane=$(size '' campaign) step 'campaign' harness campaign --runs "$(size 100 10)" --store "$work/store"
  # The merge check only prints the ratio. The full run fails on a loss.
  lane=$(size '' speed) step 'the speed beside the last release' npm run same-speed -- $(size '' --short)
  is_full || return 0
  for target in raft locks quorum; do
    for runs in 10 60 300; do
      step "$target: campaign of $runs runs" harness campaign --target "$target" --runs "$runs" --store "$work/store"
    done
  done
  step 'raft: 100 seeds with all faults' \
    harness_test --nemesis all --test-count 100
  for target in locks quorum; do
    step "$target: 50 seeds with all faults" \
      harness_test --target "$target" --nemesis all --test-count 50
  done
  step 'elections: 50 seeds with all faults' harness_test --target elections \
    --workload greatest-leader --nemesis partition,pause,kill,clock,packet --test-count 50
  # The slow tests search those of the other targets.
  step 'planted bugs of the lock service' seeded harness bugs locks
  # Always seeds 1 to 10, because others may miss an expected violation.
  step 'claims' harness verdicts --seeds 10 --fail-fast
  step 'claims on batches, re-entry, primaries, exists and Bully: 50 seeds' harness verdicts --seeds 50 \
    --claim={batches-share-messages-and-syncs,single-entries-share-{messages,syncs}} \
    --claim={reentrant-lock-counts-holds,{plain-lock,same-lease}-is-reentrant} \
    --claim={primary-{quorums,writes-alone,reads-alone,quorums-as-in-riak},both-sides-serve-with-primaries} \
    --claim=exists-{is-linearizable,asks-one-replica,without-tombstones} \
    --claim=bully-costs-{n-squared,less,n-squared-in-any-order}
  for example in "${ALTERNATIVES[@]}"; do
    step "examples/${example%/*}: claims with 50 seeds" harness verdicts "examples/$example" --seeds 50
    step "examples/${example%/*}: planted bugs" seeded harness bugs "examples/$example"
  done
}

other_node() { if [[ $(node --version) == v20.* ]]; then echo 26; else echo 20.19; fi; }

# The version of this machine stops its searches in the part `suites`.
part_versions() {
  is_needed versions || return 0
  lane=$(size '' versions) step 'the same runs, and stopped searches, on other versions of Node.js' \
    requiring servers npm run same-versions -- --seeds 1 $(size '' "$(other_node)")
  is_full || return 0
  step 'the same verdicts and JSON fields as the last release' requiring servers npm run same-verdicts
}

soak() { seeded npm run soak "$1" -- --count "$2" && harness clean; }

part_soak() {
  step 'soak: kills' soak kills "$(size 12 1)"
  # No seed repeats the failures of this client.
  if is_full; then step 'soak: client that fails' soak client 8; fi
}

fuzz_step() { lane=$2 step "$1" seeded npm run fuzz "$2" -- "${@:3}"; }

part_fuzz() {
  fuzz_step 'fuzz the checkers' checker --seconds "$(size 30 1)"
  fuzz_step 'isolation levels against their oracle' isolation --count "$(size 30000 300)"
  fuzz_step 'revisions against their oracle' revisions --count "$(size 30000 300)"
  fuzz_step 'other checkers against their oracles' oracles $(size '' '--count 100')
  fuzz_step 'false alarms with extreme options' alarms --count "$(size 1000 5)"
  fuzz_step 'fuzz the command line' input --count "$(size 300 5)"
}
