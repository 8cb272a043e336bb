"""Registers on a small Raft, without snapshots and changes of members. Reads go through the log."""

from lockstep import Journal, Registers, serve

HEARTBEAT_MS = 50
ELECTION_MS = (150, 300)


class Node:
    def __init__(self, runtime):
        self.runtime, self.emit, self.name = runtime, runtime.emit, runtime.node
        self.peers = [node for node in runtime.nodes if node != self.name]
        self.majority = len(runtime.nodes) // 2 + 1
        self.term, self.vote, self.log = 0, None, [{"term": 0}]
        self.commit, self.registers, self.clients = 0, Registers(), set()
        self.journal = Journal(runtime, "log")
        for record in self.journal.recovered:
            self.term, self.vote = record["term"], record["vote"]
            self.log[record["index"] :] = record["entries"]
        self.journal.sync()
        self.follow(None)
        self.await_leader()

    # The disk has one record for each change. Messages wait until all earlier records are synced.

    def store(self, index):
        self.journal.append({"term": self.term, "vote": self.vote, "index": index, "entries": self.log[index:]})
        self.journal.sync()

    def send(self, to, kind, **fields):
        emit = self.emit if self.runtime.bug == "no-sync" else self.journal.after_sync
        emit("send", to=to, body={"type": kind, "term": self.term, **fields})

    # Elections

    def become(self, role, leader):
        self.role, self.leader = role, leader
        self.report()

    def report(self):
        self.emit("status", role=self.role, primary=self.role == "leader", term=self.term, logLength=len(self.log) - 1)

    def follow(self, leader):
        self.become("follower", leader)

    def await_leader(self):
        self.emit("timer", name="election", ms=self.runtime.random.randint(*ELECTION_MS))

    def on_timer(self, name):
        if name == "heartbeat" and self.role == "leader":
            self.broadcast()
        elif name == "election":
            self.await_leader()
            if self.role != "leader":
                self.campaign()

    def campaign(self):
        self.term, self.vote, self.votes = self.term + 1, self.name, {self.name}
        self.store(len(self.log))
        self.become("candidate", None)
        for peer in self.peers:
            self.send(peer, "ask_vote", last=[self.log[-1]["term"], len(self.log)])

    def on_message(self, sender, body):
        kind, term = body.pop("type"), body.pop("term")
        if term > self.term:
            self.term, self.vote = term, None
            self.store(len(self.log))
            self.follow(None)
        if term == self.term:
            getattr(self, f"on_{kind}")(sender, **body)

    def on_ask_vote(self, sender, last):
        if self.vote in (None, sender) and last >= [self.log[-1]["term"], len(self.log)]:
            self.vote = sender
            self.store(len(self.log))
            self.send(sender, "vote")
            self.await_leader()

    def on_vote(self, sender):
        if self.role != "candidate":
            return
        self.votes.add(sender)
        if len(self.votes) >= self.majority:
            self.emit("invariant", name="one leader per term", kind="agreed", key={"term": self.term}, value=self.name)
            self.become("leader", self.name)
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.propose({})

    # Replication

    def on_operation(self, id, f, value):
        if self.role != "leader":
            return self.emit("redirect", id=id, to=self.leader)
        self.clients.add(id)
        self.propose({"id": id, "f": f, **value})

    def propose(self, command):
        self.log.append({"term": self.term, **command})
        self.store(len(self.log) - 1)
        self.report()
        self.broadcast()

    def broadcast(self):
        self.emit("timer", name="heartbeat", ms=HEARTBEAT_MS)
        for peer, index in self.next.items():
            entries = self.log[index : index + int(self.runtime.settings["batch"])]
            self.send(peer, "append", index=index, previous=self.log[index - 1]["term"], entries=entries, commit=self.commit)

    def on_append(self, sender, index, previous, entries, commit):
        if self.leader != sender:
            self.follow(sender)
        self.await_leader()
        if index > len(self.log) or self.log[index - 1]["term"] != previous:
            return self.send(sender, "refused", commit=self.commit)
        end = index + len(entries)
        if self.log[index:end] != entries:
            self.log[index:] = entries
            self.store(index)
            self.report()
        self.send(sender, "appended", match=end - 1)
        self.apply(min(commit, end - 1))

    def on_refused(self, sender, commit):
        if self.role == "leader":
            self.next[sender] = min(max(commit, self.match[sender]) + 1, self.next[sender])

    def on_appended(self, sender, match):
        if self.role != "leader" or match <= self.match[sender]:
            return
        self.match[sender], self.next[sender] = match, match + 1
        # The leader counts, too, because it has synced each entry before it sent it.
        index = sorted(self.match.values(), reverse=True)[self.majority - 2]
        if self.log[index]["term"] == self.term:
            self.apply(index)

    def apply(self, commit):
        while self.commit < commit:
            self.commit += 1
            entry = self.log[self.commit]
            self.emit("invariant", name="same entries", kind="agreed", key={"index": self.commit}, value=entry)
            answer = self.registers.apply(entry["f"], entry) if "f" in entry else None
            if entry.get("id") in self.clients:
                self.clients.remove(entry["id"])
                self.emit("ok", id=entry["id"], value=answer)


serve(Node)
