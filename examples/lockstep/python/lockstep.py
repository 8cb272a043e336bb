"""Connects a node to the harness, by version 1 of the lockstep protocol. Copy this file unchanged."""

import json
import random
import sys
import traceback
from collections import deque

SYNC_RETRY_MS = 20


class Runtime:
    """The clocks, random numbers and effects of a node, from its start to its crash."""

    def __init__(self, start):
        self.node, self.nodes, self.files = start["node"], start["nodes"], start["files"]
        self.workload, self.settings, self.bug = start["workload"], start["settings"], start["bug"]
        self.random = random.Random(start["seed"])
        self.monotonic_ns = self.wall_ms = 0
        self.effects = []
        self._journals = {}

    def emit(self, effect, **fields):
        """For example: emit("timer", name="tick", ms=50)."""
        self.effects.append(json.dumps({"effect": effect, **fields}))


class Journal:
    """A file with one line of JSON for each record. A crash keeps a record whole, or not at all.

    It gets the events of its file, and of the timer with that name. `recovered` has the records from before the start.
    """

    def __init__(self, runtime, file):
        self._emit, self._effects, self._file, self._held = runtime.emit, runtime.effects, file, deque()
        # These count writes. The recovered records are one, because a killed process leaves them in the page cache.
        self._written, self._asked, self._synced = 1, 0, 0
        runtime._journals[file] = self
        *lines, torn = runtime.files.get(file, "").split("\n")
        self.recovered = [json.loads(line) for line in lines]
        if torn:
            self._emit("write", file=file, data="".join(line + "\n" for line in lines))

    def append(self, record):
        self._store("append", record)

    def replace(self, record):
        """Atomically makes this record the only one."""
        self._store("write", record)

    def sync(self):
        """Begins to make all records durable. A failed sync is repeated."""
        if self._asked < self._written:
            self._asked = self._written
            self._begin_sync()

    def after_sync(self, effect, **fields):
        """Syncs, and emits the effect when all earlier records are durable. Such effects keep their order."""
        self.sync()
        self._held.append((self._written, json.dumps({"effect": effect, **fields})))
        self._release()

    def _store(self, effect, record):
        self._written += 1
        self._emit(effect, file=self._file, data=json.dumps(record) + "\n")

    def _begin_sync(self):
        self._emit("sync", file=self._file, id=self._asked)

    def _on_synced(self, written, error):
        if error is not None:
            return self._emit("timer", name=self._file, ms=SYNC_RETRY_MS)
        self._synced = max(self._synced, written)
        self._release()

    def _release(self):
        while self._held and self._held[0][0] <= self._synced:
            self._effects.append(self._held.popleft()[1])


class Registers(dict):
    """The state machine of the workload `register`. Its JSON is a snapshot."""

    def apply(self, f, value):
        """Takes the fields of an operation, and returns the answer for the effect `ok`."""
        key = json.dumps(value["key"])
        if f == "read":
            return {"value": self.get(key)}
        if f == "write":
            self[key] = value["value"]
            return {}
        if f != "cas":
            raise ValueError(f"unknown operation {f}")
        applied = self.get(key) == value["from"]
        if applied:
            self[key] = value["to"]
        return {"applied": applied}


def serve(create_node):
    """Calls create_node(runtime) at each start, and the methods of its result at all other events."""
    output, sys.stdout = sys.stdout, sys.stderr  # So print() goes to the node's log.
    for line in sys.stdin:
        event = json.loads(line)
        kind = event["event"]
        if kind == "start":
            runtime = Runtime(event)
        runtime.monotonic_ns, runtime.wall_ms = event["monotonicNs"], event["wallMs"]
        try:
            if kind == "start":
                node = create_node(runtime)
            elif kind == "message":
                node.on_message(event["from"], event["body"])
            elif kind == "timer" and event["name"] in runtime._journals:
                runtime._journals[event["name"]]._begin_sync()
            elif kind == "synced" and event["file"] in runtime._journals:
                runtime._journals[event["file"]]._on_synced(event["id"], event["error"])
            elif kind == "timer":
                node.on_timer(event["name"])
            elif kind == "synced":
                node.on_synced(event["file"], event["id"], event["error"])
            elif kind == "operation":
                node.on_operation(event["id"], event["f"], event["value"])
        except Exception as error:
            runtime.emit("panic", text=f"{type(error).__name__}: {error}\n{traceback.format_exc()}")
        output.write('{"step":%d,"effects":[%s]}\n' % (event["step"], ",".join(runtime.effects)))
        output.flush()
        runtime.effects.clear()
