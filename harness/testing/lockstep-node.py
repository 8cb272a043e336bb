"""One node with registers on its disk, for tests of lockstep. The variable FLAW chooses a mistake."""
import json, os, sys, time

flaw = os.environ.get("FLAW")
pids = open(os.environ.get("PIDS", os.devnull), "a")
print(os.getpid(), file=pids, flush=True)
if flaw == "no-start":
    import missing_library

BODY = '{"type":"own","big":18446744073709551615,"real":1.0,"map":{"2":"\\"}","1":"é"},"long":"%s"}' % ("x" * 200000)
WRONG = {
    "field": '[{"effect":"timer","name":"t","millis":1}]',
    "effect": '[{"effect":"sned"}]',
    "node": '[{"effect":"send","to":"n9","body":{}}]',
    "id": '[{"effect":"fail","id":"x"}]',
    "invariant": '[{"effect":"invariant","name":"x","kind":"rises","value":1}]',
    "panic": '[{"effect":"panic","text":"index out of range\\nlog.go:12"}]',
    "spin": '[{"effect":"timer","name":"spin","ms":0}]',
}
starts = operations = 0


def misbehave():
    if flaw == "print" or (flaw == "forgets-and-prints" and len(answers) > 30):
        print("hello")
    if flaw == "raise":
        raise KeyError("lost entry")
    if flaw == "exit":
        sys.exit(0)
    if flaw == "hang":
        print(os.getpid(), file=pids, flush=True)  # The second line says that the endless step has begun.
    while flaw in ("hang", "long", "noisy"):
        (sys.stderr if flaw == "noisy" else sys.stdout).write("" if flaw == "hang" else "x" * 1000000)
        time.sleep(0.01)


def step(event, line):
    global starts, operations, values, answers
    if event["event"] == "start":
        starts += 1
        if "no-disk" not in flaw or starts == 1:
            values = json.loads(event["files"].get("state", "{}"))
        answers = []
        print("started", file=sys.stderr)
        return '[{"effect":"send","body":%s,"to":"n1"}]' % BODY if flaw == "bytes" else []
    if event["event"] == "message":
        return [{"effect": "log", "text": f"intact: {BODY in line}"}]
    if flaw in WRONG:
        return WRONG[flaw]
    misbehave()
    if event["event"] == "synced":
        if event["error"] and flaw.startswith("stops-with-"):
            return WRONG["panic"] if flaw.endswith("panic") else sys.exit(int(flaw[-1]))
        return [] if event["error"] else [answers[event["id"]]]
    if event["f"] == "changeMembers":
        return [{"effect": "ok", "id": event["id"], "value": {}}]
    key = str(event["value"]["key"])
    if event["f"] == "write":
        values[key] = event["value"]["value"]
    operations += 1
    forgets = "forgets" in flaw or (flaw == "tires" and operations > 8) or ("leak" in flaw and starts > 1)
    answer = {"value": None if forgets else values.get(key)} if event["f"] == "read" else {}
    answers.append({"effect": "ok", "id": event["id"], "value": {"result": 1} if flaw == "answer" else answer})
    # As floating-point numbers, all these terms are equal.
    term = 2**63 - 1 - (flaw == "64-bit-falls" and len(answers) > 5)
    large = [{"effect": "status", "role": "leader", "primary": True, "term": term}, {"effect": "timer", "name": "never", "ms": 2**64 - 1}]
    return (large if "64-bit" in flaw else []) + [
        {"effect": "log", "text": os.urandom(8).hex() if "random" in flaw else ""},
        {"effect": "write", "file": "state", "data": json.dumps({} if "no-disk" in flaw else values)},
        {"effect": "sync", "file": "state", "id": len(answers) - 1},
    ]


for line in sys.stdin:
    event = json.loads(line)
    if flaw == "late-line" and event["step"] == 3:
        print(answer, flush=True)
        continue
    effects = step(event, line)
    answer = '{"step":%d,"effects":%s}' % (event["step"], effects if isinstance(effects, str) else json.dumps(effects))
    print(f"{answer}\n{answer}" if flaw == "two-lines" else answer, flush=True)
