# Decides which costly checks a change needs. Their inputs are the files that they are about, and not all that they import: nearly
# each imports the whole product. The full run makes them all.

# The checkout may belong to another user than root.
in_checkout() { git -c safe.directory="$PWD" "$@"; }
sources() { in_checkout ls-files --cached --others --exclude-standard "$@"; }

# Prints one pathspec of git on each line.
inputs_of() {
  local real=(harness/environments/{real,launch,local} ':(glob)harness/environments/*.ts' harness/core/run-kind.ts harness/testing/{environments,servers} examples/http-kv)
  printf '%s\n' .ci .github bin package.json package-lock.json 'tsconfig*.json' vitest.config.ts 'scripts/build*' 'scripts/test-*'
  case $1 in
    containers)
      printf '%s\n' "${real[@]}" harness/environments/{docker,gate} harness/entry 'harness/definitions/service*' \
        harness/testing/{cli,conformance} targets/{etcd,postgres,redis,zookeeper} scripts/make-base-image.sh $(container_tests)
      ;;
    ssh) printf '%s\n' "${real[@]}" harness/environments/ssh $(ssh_suites) ;;
    package)
      printf '%s\n' {harness,checkers,histories}/index.ts checkers/browser.ts harness/{entry,library} harness/core/optional-package.ts \
        harness/cli/{start,commands/init}.ts examples/{booking,http-kv} scripts/try-package.mjs README.md docs/install.md
      ;;
    versions)
      printf '%s\n' harness/{environments,testing}/sim harness/entry harness/core/{compiler,time-limit}.ts \
        harness/search/{engine.ts,'*pool*',run-worker.ts} 'harness/cli/stopped-searches*' 'scripts/same-versions*'
      ;;
    # The version of the simulation is an input, because pages and pictures show the runs of fixed seeds.
    browser)
      printf '%s\n' harness/{report,serve,explain} harness/core/versions.ts checkers/{browser.ts,check.ts,linearizable,models} \
        harness/{cli/starting,campaign/database}.ts docs/pictures \
        docs/tutorials/four-failures.md harness/testing/{docs,serve,{browser,report,stale-read,unreadable-texts}.ts} $(browser_suites)
      ;;
    clang-tidy) printf '%s\n' '*.[ch]' .clang-tidy scripts/check-native.sh ;;
    *) return 1 ;;
  esac
}

# changed_files COMMIT [PATHSPEC...]: also those that are not committed, and both names of a moved file.
changed_files() {
  in_checkout diff --name-only --no-renames "$1" -- "${@:2}" && in_checkout ls-files --others --exclude-standard -- "${@:2}"
}

# Prints the commit of this name, or nothing if the change since then is not known. An empty change suggests a wrong commit.
known_base() {
  local commit
  commit=$(in_checkout rev-parse --quiet --verify --end-of-options "$1^{commit}") || return 0
  [[ -z $(changed_files "$commit") ]] || echo "$commit"
}

# is_needed CHECK: false only if `base` is known, and git says that no input has changed since then.
is_needed() {
  local inputs changed
  [[ -n $base ]] && inputs=$(inputs_of "$1") || return 0
  mapfile -t inputs <<<"$inputs"
  changed=$(changed_files "$base" "${inputs[@]}") && [[ -z $changed ]] || return 0
  left_out+=("$1")
  return 1
}

# A result of the full run holds for these contents, whether they are committed or not. Git also lists files that were deleted.
hash_of() { sources -z -- "$@" | sort -z | { xargs -0 -r sha1sum 2>/dev/null || true; } | sha1sum | cut -c 1-12; }
hash_of_code() { hash_of ':!*.md' ':!docs'; }
hash_of_documents() { hash_of '*.md' docs; }

# Whether a suite names a document, or uses a helper that reads some.
reads_documents() {
  [[ $1 =~ ^harness/testing/(docs|reference)/ ]] || grep -qsE '\bdocs\b|[A-Z]\.md\b|saboteur-table|tidy/' "$1"
}
