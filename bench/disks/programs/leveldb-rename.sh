#!/usr/bin/env bash
# Shows without the harness that LevelDB serves a value which depends on an unsynced rename. See docs/found.md.
# Needs cc, libleveldb-dev, strace and curl, and the port 18080 of the loopback address.
set -eu
sources=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" && mkdir data
cc -I "$sources/../../../harness/testing/stores" "$sources/leveldb.c" -o server -lleveldb

request() { curl -s --noproxy '*' "$@" http://127.0.0.1:18080/kv/1; }
# With -D, the server is the child of this shell.
start() {
  strace -D -f -y -o calls -e trace=fsync,fdatasync,rename,unlink "$@" ./server 127.0.0.1:18080 "$work/data" sync &
  request --retry 10 --retry-connrefused >/dev/null
}
stop() { kill -KILL $! 2>/dev/null || true; wait $! 2>/dev/null || true; }

start -P "$work/data/000003.log" -e inject=fdatasync:error=EIO:signal=KILL:when=2
request -X PUT -d 1
cp -r data synced
request -X PUT -d 2 || echo 'The server is killed between the write of 2 and its sync.'
stop

start
echo "After the restart it reads $(request). It syncs neither the old log, nor the directory after the rename:"
stop
grep -E 'sync|CURRENT|unlink' calls

# A power failure may undo the rename, the removals, and the unsynced end of the old log.
cp synced/* data
start
echo "Without the unsynced changes it reads $(request)."
stop
