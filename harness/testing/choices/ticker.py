"""Registers whose requests take the time from a ticker. That is a mistake, because a request may come before an overdue tick."""
import json, os, socket, sys, threading, time

values = {}


def check(twin, tick_s, now_s):
    believed_s = tick_s if twin == "faulty" else now_s
    if now_s - believed_s > 0.2:
        print("fatal: a request has used an old time", file=sys.stderr, flush=True)
        os._exit(1)


def in_lockstep():
    for line in sys.stdin:
        event = json.loads(line)
        now_s = event["monotonicNs"] / 1e9
        if event["event"] == "start":
            twin = event["settings"]["twin"]
            values.clear()
        if event["event"] == "operation":
            check(twin, tick_s, now_s)
            key = event["value"]["key"]
            if event["f"] == "write":
                values[key] = event["value"]["value"]
            effect = {"effect": "ok", "id": event["id"], "value": {"value": values.get(key)}}
        else:
            tick_s, effect = now_s, {"effect": "timer", "name": "tick", "ms": 2}
        print(json.dumps({"step": event["step"], "effects": [effect]}), flush=True)


def with_threads(twin, host, port):
    tick_s = time.monotonic()

    def tick():
        nonlocal tick_s
        while True:
            tick_s = time.monotonic()
            time.sleep(0.005)

    def serve(connection):
        for line in connection.makefile():
            if line.endswith("HTTP/1.1\n"):
                _, key, *written = line.split()[1].split("/")
            elif line == "\n":
                check(twin, tick_s, time.monotonic())
                values.update((key, value) for value in written)
                body = values.get(key, "null")
                connection.sendall(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    threading.Thread(target=tick).start()
    server = socket.create_server((host, int(port)))
    while True:
        threading.Thread(target=serve, args=[server.accept()[0]]).start()


if len(sys.argv) > 1:
    with_threads(*sys.argv[1:])
else:
    in_lockstep()
