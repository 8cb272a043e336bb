# The parts of the full run. A part needs no other one, so each can run on a machine of its own. Its seed is HARNESS_SEED.

PARTS=(suites package processes containers simulation release fuzz)

# Each part gets all packages, because some tests skip themselves without a program.
packages_of_full_run() {
  packages_of_merge_check
  echo zookeeper nats-server g++ libssl-dev nginx openssh-server openssl sudo curl clang-tidy-22 containernetworking-plugins
  # docker.io conflicts with the packages of Docker CE, which GitHub's machines have.
  has_engine || echo docker.io
  command -v containerd >/dev/null || echo containerd
  # For the examples in lockstep. Go fetches the version of itself that an example names.
  command -v go >/dev/null || echo golang-go
  # For the example with gRPC.
  echo protobuf-compiler
  command -v cargo >/dev/null || echo cargo
  command -v mvn >/dev/null || echo maven default-jdk-headless
}

harness() { node bin/harness.js "$@"; }
harness_test() { harness test "$@" --store "$work/store"; }
seeded() { "$@" --seed "$HARNESS_SEED"; }

# Expects another exit code than 0, for runs in which the harness must find a known bug.
ends_with() {
  local wanted=$1 code=0
  shift
  "$@" || code=$?
  ((code == wanted)) || { printf 'expected exit code %d, got %d\n' "$wanted" "$code" && return 1; }
}

part_suites() {
  step "quick tests, shard $shard" npm test -- --shard "$shard"
  step 'Kubernetes from conda-forge' install_kubernetes "$work/kubernetes"
  PATH=$work/kubernetes/bin:$PATH HARNESS_REQUIRE+=,kubernetes step "slow suites, shard $shard" slow_suites --shard "$shard"
}

part_package() {
  step 'clang-tidy on the C code' scripts/check-native.sh tidy
  step 'the packed file and a git URL in empty projects' npm run try-package -- --real-time --git
}

part_processes() {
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
  # The systems of docs/found.md, "Safe settings".
  local broken='--env local --rate 20 --time-limit 30 --nemesis connection@1' power=crash:power+all@5
  step 'etcd: broken connections' harness_test $broken,$power --target etcd --nodes 3 --failover 0
  step 'ZooKeeper: broken connections' harness_test $broken --target zookeeper --nodes 3
  step 'PostgreSQL: broken connections' harness_test $broken,$power --target postgres --nodes 1 --workload list-append
  step 'Redis: broken connections' harness_test $broken,$power --target redis --nodes 1 --appendfsync always
  step 'NATS: broken connections' harness_test $broken --target examples/nats/target.ts --nodes 3
  step 'Multi-Paxos: real processes' harness_test --env local --target multi-paxos \
    --nemesis partition,pause,kill --time-limit 20
  step 'Redis: loses acknowledged writes' ends_with 1 harness_test --env local --target redis \
    --nemesis partition:primaries --time-limit 15 --test-count 3
  step 'examples/http-kv: stale reads' ends_with 1 harness_test \
    --target examples/http-kv/target.yaml --env local --nodes 3 --time-limit 5
}

no_containers_left() { [ -z "$(docker ps -aq --filter label=harness.run; docker network ls -q --filter label=harness.run; docker volume ls -q --filter label=harness.run)" ]; }

with_containers() {
  HARNESS_REQUIRE+=,docker "$@"
  no_containers_left || { echo 'containers, networks or volumes were left behind' && return 1; }
}
container_step() { step "$1" with_containers "${@:2}"; }
container_tests() { sources '*.test.ts' | xargs grep -ls 'testing/environments/docker\.ts'; }

part_containers() {
  start_engine
  step 'images' make_images
  # One file at a time, because each expects that no other containers run. Their other tests run in the part `suites`.
  container_step 'tests with containers' npx vitest run --no-file-parallelism -t 'docker|containers' $(container_tests)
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
  step 'campaign' harness campaign --runs 100 --store "$work/store"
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

part_release() {
  step 'the speed beside the last release' npm run same-speed
  step 'the same verdicts and JSON fields as the last release' npm run same-verdicts
}

soak() { seeded npm run soak "$1" -- --count "$2" && harness clean; }
fuzz() { seeded npm run fuzz "$1" -- "${@:2}"; }

part_fuzz() {
  step 'fuzz the checkers' fuzz checker --seconds 30
  step 'isolation levels against their oracle' fuzz isolation --count 30000
  step 'revisions against their oracle' fuzz revisions --count 30000
  step 'other checkers against their oracles' fuzz oracles
  step 'false alarms with extreme options' fuzz alarms --count 1000
  step 'fuzz the command line' fuzz input --count 300
  step 'soak: kills' soak kills 12
  step 'soak: client that fails' soak client 8
}
