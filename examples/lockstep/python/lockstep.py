"""Connects a node to the harness, by version 1 of the lockstep protocol. Copy this file unchanged."""

import json
import random
import sys
import traceback


class Runtime:
    """The clocks, random numbers and effects of a node, from its start to its crash."""

    def __init__(self, start):
        self.node, self.nodes, self.files = start["node"], start["nodes"], start["files"]
        self.workload, self.settings, self.bug = start["workload"], start["settings"], start["bug"]
        self.random = random.Random(start["seed"])
        self.monotonic_ns = self.wall_ms = 0
        self.effects = []

    def emit(self, effect, **fields):
        """For example: emit("timer", name="tick", ms=50)."""
        self.effects.append(json.dumps({"effect": effect, **fields}))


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
