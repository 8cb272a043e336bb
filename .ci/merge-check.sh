# The steps of the merge check. They must depend neither on luck nor on the speed of the machine.

packages_of_merge_check() {
  echo nftables iproute2 faketime util-linux procps python3 gcc libc6-dev postgresql redis-server etcd-server clang-format-22
  has_chromium || echo chromium
}

# More workers than cores, because suites with real processes mostly wait.
slow_suites() { VITEST_MAX_WORKERS=$(($(nproc) + 1)) npm run test:slow -- "$@"; }

merge_check() {
  # Each of these uses about one core.
  step 'lint, types and unused code' npm run check >"$work/check.log" 2>&1 &
  local check=$!
  step 'format and warnings of the C code' scripts/check-native.sh format
  step 'the commands of the README, as a newcomer' readme_commands
  wait "$check"
  cat "$work/check.log"
  step 'the suites of .ci/merge-suites' slow_suites $(grep '^[a-z]' .ci/merge-suites)
}
