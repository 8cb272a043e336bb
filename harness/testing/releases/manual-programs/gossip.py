"""A node of Maelstrom that tells no other node. That is correct with one node, and wrong with two."""
import json
import sys

messages = []
for line in sys.stdin:
    request = json.loads(line)
    body = request["body"]
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    if body["type"] == "broadcast":
        messages.append(body["message"])
    if body["type"] == "read":
        answer["messages"] = messages
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": answer}), flush=True)
