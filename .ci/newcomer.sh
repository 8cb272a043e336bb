# Runs the two commands of the README as a newcomer does: not as root, with no server or compiler, and in folders with a space.
# The newcomer owns copies of the checkout and of Node.js, because the originals may be readable only for root.

# The checkout may belong to another user than root.
sources() { git -c safe.directory="$PWD" ls-files --cached --others --exclude-standard "$@"; }

as_nobody() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }

# copy_to FOLDER OPTION...: the options of tar select the files.
copy_to() { as_nobody mkdir -p "$1" && tar -c "${@:2}" | as_nobody tar -x -C "$1"; }

fill_home() {
  local node npm
  node=$(node -p process.execPath)
  npm=$(npm exec -c 'echo "$npm_execpath"')
  chown 65534:65534 "$home"
  # Git also lists files that were deleted.
  sources -z | copy_to "$home/the clone" --ignore-failed-read --null -T -
  # Without the caches, to which other steps write meanwhile.
  copy_to "$home/the clone" node_modules/{*,.bin,.package-lock.json}
  copy_to "$home/bin" -C "${node%/*}" node
  copy_to "$home/npm" -C "${npm%/bin/*}" --dereference .
  for name in npm npx; do ln -s "../npm/bin/$name-cli.js" "$home/bin/$name"; done
  ln -s /bin/sh "$home/bin/sh"
  as_nobody mkdir "$home/tmp"
}

# The harness also looks for programs in these folders, whatever the PATH says. They are empty only for this command.
without_servers() {
  unshare --mount bash -ec '
    for folder in /usr/lib/postgresql /usr/share/zookeeper /usr/lib/*/faketime /usr/sbin; do
      [[ ! -d $folder || -L $folder ]] || mount --no-mtab -t tmpfs -o ro empty "$folder"
    done
    "$@"' bash "$@"
}

as_newcomer() {
  without_servers as_nobody env -i -C "$home/the clone" HOME="$home" TMPDIR="$home/tmp" PATH="$home/bin" \
    NO_COLOR=1 CI=true HARNESS_SEED="$HARNESS_SEED" npm_config_offline=true "$@"
}

files_with_skipped_tests() {
  node -e '
    const [report, clone] = process.argv.slice(1);
    for (const { name, assertionResults } of JSON.parse(fs.readFileSync(report)).testResults) {
      if (assertionResults.some(({ status }) => status === "skipped")) console.log(path.relative(clone, name));
    }' "$@"
}

readme_commands() (
  # Not in TMPDIR, which other users may be unable to enter.
  home=$(mktemp -d '/tmp/new user.XXXX')
  trap 'rm -rf "$home"' EXIT
  fill_home
  # The rest of `npm ci`, whose packages were copied.
  as_newcomer npm run build
  code=0
  as_newcomer npx --no-install harness test --nemesis partition || code=1
  as_newcomer npm test -- --reporter=default --reporter=json --outputFile.json="$home/report.json" || code=1
  # Tests that need root or a program run in the checkout, where HARNESS_REQUIRE holds.
  skipped=$(files_with_skipped_tests "$home/report.json" "$home/the clone")
  [[ -z $skipped ]] || npm test -- $skipped || code=1
  return "$code"
)
