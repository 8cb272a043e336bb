"""Registers in LevelDB, with its default options and synchronous writes."""
import json
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

import plyvel

host, port, directory = sys.argv[1:]
db = plyvel.DB(f'{directory}/db', create_if_missing=True)


def read(register):
    return {'value': json.loads(db.get(str(register['key']).encode(), b'null'))}


def write(register):
    db.put(str(register['key']).encode(), json.dumps(register['value']).encode(), sync=True)
    return {}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer({})

    def do_POST(self):
        operation = json.loads(self.rfile.read(int(self.headers['content-length'])))
        self.answer({'read': read, 'write': write}[operation['f']](operation['value']))

    def answer(self, output):
        body = json.dumps(output).encode()
        self.send_response_only(200)
        self.send_header('content-length', len(body))
        self.end_headers()
        self.wfile.write(body)


class Server(ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


Server((host, int(port)), Handler).serve_forever()
