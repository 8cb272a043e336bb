# Modes that begin with ok- are correct, and each other one has one mistake. Compile first: cc -O1 stores.c -o stores
name: c-store
nodes: [1, 1]
ports: 8080
settings:
  mode:
    - ok-log # appends a record and syncs it
    - ok-dsync # appends with O_DSYNC
    - ok-replace # writes state.tmp, syncs it, renames it, and syncs the directory
    - ok-slots # overwrites a slot within one sector
    - ok-head # syncs a record, and then the head that counts it
    - ok-checkpoint # writes a snapshot, and then empties the log
    - ok-segments # begins new segments, and rewrites old ones
    - ok-mmap # writes slots through a mapping
    - ok-syncfs # syncs the log with syncfs
    - no-sync # does not sync its appends
    - answer-first # acknowledges before the sync
    - no-dir-sync # does not sync the directory after the rename
    - rename-first # renames state.tmp before its sync
    - truncates # rewrites the snapshot in place
    - wrong-range # syncs another page than it wrote
    - head-first # has no sync between a record and the head
    - two-files # the same, with the head in its own file
    - trusts-size # refuses to start with a damaged record
    - torn-tail # appends behind a torn record
    - cut-first # empties the log before the snapshot is durable
    - segment-name # does not sync the name of a new segment
    - old-data # does not sync a rewritten segment
    - forgets-old # recovers only the last 400 records
    - recovery-rewrites # rewrites the log in place at each start
    - recovery-no-sync # serves recovered records without syncing them
    - first-file # never syncs the file FORMAT
    - first-start # cannot start after a crash between creating and syncing FORMAT
    - retries-sync # repeats a failed sync, and trusts the result
    - ignores-enospc # acknowledges a failed write
    - short-write # acknowledges a partial write
local:
  command: "{{folder}}/stores {{address}} {{directory}} {{settings.mode}}"
ready: { http: /ready }
operations:
  read: { request: "GET /kv/{{key}}", absent: 404 }
  write: { request: "PUT /kv/{{key}}", body: "{{value}}" }
