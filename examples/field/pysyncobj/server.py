"""Registers on PySyncObj. Every operation goes through the log, also a read."""
import json
import sys
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated

address, me, peers = sys.argv[1:]


class Store(SyncObj):
    def __init__(self):
        super().__init__(me, peers.split(','), SyncObjConf(journalFile='journal', fullDumpFile='dump', autoTick=False))
        self.data = {}

    @replicated
    def apply(self, f, value):
        old = self.data.get(value['key'])
        if f == 'read':
            return {'value': old}
        if f == 'write':
            self.data[value['key']] = value['value']
            return {}
        if old == value['from']:
            self.data[value['key']] = value['to']
        return {'applied': old == value['from']}


def invoke(workload, f, value):
    if f == 'snapshot':
        store.forceLogCompaction()
        return 200, {}
    if store._getLeader() is None:
        return 503, 'no leader'  # The library has not seen the operation, so it certainly fails.
    try:
        return 200, store.apply(f, value, sync=True, timeout=4)
    except SyncObjException as error:
        return 500, f'error {error.errorCode}'  # It may still be committed.


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.answer(*invoke(**json.loads(self.rfile.read(int(self.headers['content-length'])))))

    def do_GET(self):
        status = 503 if self.path == '/ready' and store._getLeader() is None else 200
        self.answer(status, {'role': 'leader' if store._isLeader() else 'follower', 'term': store._getTerm()})

    def answer(self, status, body):
        text = json.dumps(body)
        try:
            # With the length, an answer that a kill cuts off is a broken connection, and no malformed answer.
            self.wfile.write(f'HTTP/1.0 {status} -\r\ncontent-length: {len(text)}\r\n\r\n{text}'.encode())
        except OSError:
            pass  # The client has given up.


class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


store = Store()
host, port = address.split(':')
threading.Thread(target=Server((host, int(port)), Handler).serve_forever, daemon=True).start()
while True:
    store.doTick(0.02)
