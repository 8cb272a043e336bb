#!/usr/bin/env python3
"""Exercise 1 in Python. With the argument `previous`, it answers with the text of the request before."""
import json
import sys

is_late = sys.argv[1:] == ["previous"]
previous = None

for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "echo":
        answer["echo"] = previous if is_late and previous else body["echo"]
        previous = body["echo"]
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": answer}), flush=True)
