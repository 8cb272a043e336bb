# The checks of .ci/run. What a part does before `is_full` belongs to the gate, and must depend neither on luck nor on the
# speed of the machine. Commands without --seed take it from HARNESS_SEED.

GATE_PARTS=(readme package suites processes containers)
FULL_PARTS=(browser simulation versions soak fuzz)

packages_of() {
  local faults='nftables iproute2 faketime util-linux procps python3'
  local servers='etcd-server redis-server postgresql zookeeper nats-server'
  local databases='postgresql redis-server gcc libc6-dev'
  case $1$all in
    readme* | package* | processes | soak*) echo "$faults" ;;
    suites | versions*) echo "$faults $databases" ;;
    suites--all) echo "$faults $servers $databases openssh-server openssl sudo chromium" ;;
    processes--all) echo "$faults $servers" ;;
    containers*) echo "$faults docker.io curl" ;;
    browser*) echo chromium ;;
    simulation*) echo "$databases" ;;
  esac
}

harness() { npx --no-install harness "$@"; }
harness_test() { harness test "$@" --store "$work/store"; }
# Runs a command of Vitest, and keeps its counts for the last line.
counted() { "$@" --reporter=default --reporter=json --outputFile.json="$(mktemp "$work/tests-XXXXXX.json")"; }
vitest() { counted npx --no-install vitest run "$@"; }
with_docker() { HARNESS_REQUIRE=docker "$@"; }

# Expects another exit code than 0, for runs in which the harness must find a known bug.
ends_with() {
  local wanted=$1 code=0
  shift
  "$@" || code=$?
  ((code == wanted)) || { printf 'expected exit code %d, got %d\n' "$wanted" "$code" && return 1; }
}

part_readme() {
  step 'first command of the README' harness_test --nemesis partition
  step 'npm test' counted npm test --
}

lint_and_types() { step 'lint and types' npm run check; }
installations() { step 'package in empty projects' npm run try-package -- ${all:+--real-time --git}; }
part_package() { side_by_side lint_and_types installations; }

part_suites() {
  local files=()
  is_full || mapfile -t files < <(grep '^[^#]' .ci/gate-suites)
  HARNESS_REQUIRE+=,servers${all:+,ssh} step 'slow suites' counted npm run test:slow -- "${files[@]}"
}

part_browser() {
  step 'reports in a browser' vitest harness/report/app/page.slow.test.ts checkers/browser.slow.test.ts
}

part_processes() {
  step 'scripted runs with processes' vitest harness/cli/scripted.slow.test.ts -t local
  step 'disks of processes' vitest harness/environments/local/disk/disk.slow.test.ts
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
  step 'planted bugs: real processes' harness bugs raft --seed "$seed" --env local --max-runs 40 \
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

part_containers() {
  step 'start Docker' start_engine
  step 'base image' scripts/make-base-image.sh harness/base:local
  step 'scripted run with containers' with_docker vitest harness/cli/scripted.slow.test.ts -t docker
  if is_full; then all_containers; fi
  step 'no leftover containers, networks or volumes' no_containers_left
}

all_containers() {
  step 'images of servers' server_images
  # One file at a time, because each expects that no other containers run.
  step 'container tests' with_docker vitest --no-file-parallelism \
    harness/environments/docker/*.test.ts harness/cli/*docker*.test.ts
  step 'conformance of containers' with_docker vitest --no-file-parallelism \
    harness/environments/{environments,membership}.slow.test.ts -t docker
  for target in raft locks quorum; do
    step "$target: containers" harness_test --env docker --target "$target" \
      --nemesis partition,pause,kill,clock --nemesis-interval 3 --time-limit 18
  done
  step 'planted bugs: containers' harness bugs raft --seed "$seed" --env docker --max-runs 40 \
    --bug answered-before-replication
  step 'etcd: containers' harness_test --env docker --target etcd --image harness/etcd:local --failover 0 \
    --nemesis partition,pause,kill,clock --time-limit 30
  step 'Redis in containers: loses acknowledged writes' ends_with 1 harness_test --env docker --target redis \
    --image harness/redis:local --nodes 3 --nemesis partition:primaries --time-limit 15 --test-count 3
  step 'examples/http-kv in containers: stale reads' ends_with 1 harness_test \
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
  step 'raft: 100 seeds with all faults' \
    harness_test --nemesis all --test-count 100
  for target in locks quorum; do
    step "$target: 50 seeds with all faults" \
      harness_test --target "$target" --nemesis all --test-count 50
  done
  step 'elections: 50 seeds with all faults' harness_test --target elections \
    --workload greatest-leader --nemesis partition,pause,kill,clock,packet --test-count 50
  # The slow tests search those of the other targets.
  step 'planted bugs of the lock service' harness bugs locks --seed "$seed"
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
    step "examples/${example%/*}: planted bugs" harness bugs "examples/$example" --seed "$seed"
  done
  step 'campaign' harness campaign --runs 100 --store "$work/store"
}

# The version of this machine stops its searches in the part `suites`.
part_versions() {
  HARNESS_REQUIRE+=,servers step 'the same runs, and stopped searches, on other versions of Node.js' \
    npm run same-versions -- --seeds 1
}

part_soak() {
  step 'soak: 12 kills' npm run soak kills -- --count 12 --seed "$seed"
  step 'soak: client that fails' npm run soak client -- --count 8 --seed "$seed"
  step 'clean up after killed runs' harness clean
}

part_fuzz() {
  step 'fuzz the checkers for 30 s' npm run fuzz checker -- --seconds 30 --seed "$seed"
  step 'isolation levels against their oracle' npm run fuzz isolation -- --count 30000 --seed "$seed"
  step 'revisions against their oracle' npm run fuzz revisions -- --count 30000 --seed "$seed"
  step 'other checkers against their oracles' npm run fuzz oracles -- --seed "$seed"
  step 'false alarms in 1,000 runs with extreme options' npm run fuzz alarms -- --count 1000 --seed "$seed"
  step 'fuzz the command line with 300 inputs' npm run fuzz input -- --count 300 --seed "$seed"
}
