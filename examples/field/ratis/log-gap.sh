#!/bin/bash
# Shows without the harness that Ratis closes a recovered log segment without a sync, and cannot start if its end is lost.
# Run it in a folder whose lib has Ratis and the compiled Server.java. It needs strace, curl, and two ports of 127.0.0.1.
set -eu
lib=$PWD/lib work=$(mktemp -d) url=http://127.0.0.1:18086
cd "$work"
trap 'stop; rm -rf "$work"' EXIT
echo 127.0.0.1 localhost > hosts

# start [COMMAND...] starts a cluster of one node, under that command.
start() {
  "$@" sh -c 'echo $$ > pid; exec "$@"' - java -XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=hosts -cp "$lib/*:$lib" \
    Server n1 18086 n1=127.0.0.1:19086 linearizable > log 2>&1 &
}
stop() { [ ! -f pid ] || kill -9 "$(cat pid)" || true; rm -f pid; wait; } 2> /dev/null
write() { curl -sf --noproxy '*' -o /dev/null -d '{"f":"write","value":{"key":1,"value":1}}' $url; }
await() {
  for _ in $(seq 120); do "$@" && return; sleep 0.5; done
  echo "Not confirmed: $* failed for a minute."
  exit 1
}

echo '1. Kill the node between a write to its log and the sync.'
start
await write
sleep 1
folder=$(echo data/*/current)
sync "$folder/log_inprogress_0"
cp "$folder/log_inprogress_0" synced
strace -f -p "$(cat pid)" -o /dev/null -e trace=fdatasync -e inject=fdatasync:error=EIO:signal=KILL 2> tracer &
await grep -q attached tracer
{ write || true; stop; } 2> /dev/null

echo '2. Restart it, and let it acknowledge a write. These are its calls on log segments:'
start strace -f -y --seccomp-bpf -o calls -e 'trace=/sync|rename|truncate'
await write
stop
grep log_ calls | sed -E 's#[^"<]*/current/##g'
if grep -E 'sync.*log_(inprogress_)?0|syncfs| sync\(' calls; then
  echo 'Not confirmed: the recovered segment was synced.'
  exit 1
fi

echo '3. Give the closed segment the bytes of its last sync, as a power failure may, and restart the node.'
closed=$(echo "$folder"/log_0-*)
truncate -r "$closed" synced
cp synced "$closed"
start
await grep -m1 'Found a gap between logs' log
echo Confirmed.
