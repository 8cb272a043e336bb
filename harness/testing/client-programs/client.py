"""The client program of node.py. FLAW makes it fail in some way, and it logs the pauses and the jumps of its clock."""
import itertools
import json
import os
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

host, port, address = sys.argv[1:]
flaw = os.environ['FLAW']
counter = itertools.count()
has_failed = False


def call(line, seconds):
    global has_failed
    if flaw == 'stays-stuck' and has_failed:
        raise ConnectionError('the driver has given up')
    try:
        return call_at(address, line, seconds)
    except OSError:
        has_failed = True
        if flaw != 'fails-over':
            raise
        return call_at(os.environ['FIRST'], line, seconds)


def call_at(address, line, seconds):
    node_host, node_port = address.split(':')
    with socket.create_connection((node_host, int(node_port)), seconds) as node:
        node.sendall(line.encode() + b'\n')
        answer = node.makefile('rb').readline()
        if not answer.endswith(b'\n'):
            raise ConnectionError('no answer')
        return json.loads(answer)


def perform(f, value, seconds):
    def ask(f, key, *values):
        return call(json.dumps([f, key, *values]), seconds)

    match f:
        case 'read':
            return {'value': ask(f, value['key'], None)}
        case 'cas':
            return {'applied': ask(f, value['key'], value['to'], value['from'])}
        case 'acquire':
            return {'acquired': ask('cas', value['key'], value['owner'], None)}
        case 'release':
            return {'released': ask('cas', value['key'], None, value['owner'])}
        case 'members':
            return {'members': ask('read', f, None) or ['n1', 'n2', 'n3']}
        case 'write':
            ask(f, value['key'], value['value'])
        case 'snapshot':
            call(f, seconds)
        case 'addMember' | 'removeMember':
            others = [node for node in perform('members', {}, seconds)['members'] if node != value['node']]
            ask('write', 'members', others + [value['node']] if f == 'addMember' else others)
    if 'node' in value:
        print('carries', f, flush=True)
    return {}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        op = json.loads(self.rfile.read(int(self.headers['content-length'])))
        f, value, count = op['f'], op['value'], next(counter)
        if flaw == 'crashes' and count == 5:
            sys.stderr.write('out of order\n')
            os._exit(3)
        if (flaw == 'hangs' and count >= 5) or (flaw == 'hangs-once' and count == 5):
            time.sleep(3600)
        if flaw == 'connects-late' and count == 0:
            time.sleep(30)
        if flaw == 'drops' and count >= 5:
            return
        if flaw == 'logs-defect' and count == 5:
            print('WARNING: DATA RACE', flush=True)
        try:
            status, body = 200, perform(f, value, op['timeoutMs'] / 1000)
        except ConnectionRefusedError:
            status, body = 503, 'refused'
        except OSError as error:
            status, body = 500, str(error)
        self.send_response(status)
        if flaw != 'names-nothing':
            is_first = flaw == 'names-node' or (flaw == 'fails-over' and has_failed)
            self.send_header('Answered-By', os.environ['FIRST'] if is_first else address)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


def watch_clocks():
    while True:
        wall, monotonic = time.time(), time.monotonic()
        time.sleep(0.1)
        passed = time.monotonic() - monotonic
        if passed > 0.3:
            print('was paused', flush=True)
        if abs(time.time() - wall - passed) > 0.003:
            print('clock jumped', flush=True)


print('started', flush=True)
if flaw == 'ends':
    sys.exit('no such driver')
if flaw == 'deaf':
    time.sleep(3600)
threading.Thread(target=watch_clocks, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
