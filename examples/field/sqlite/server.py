"""Registers in SQLite, with its default journal. Each statement is a transaction."""
import json
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import Lock

host, port, directory, synchronous = sys.argv[1:]
lock = Lock()
db = sqlite3.connect(f'{directory}/registers.db', isolation_level=None, check_same_thread=False)
db.execute(f'pragma synchronous = {synchronous}')
db.execute('create table if not exists registers (key primary key, value)')


def read(register):
    with lock:
        rows = db.execute('select value from registers where key = :key', register).fetchall()
    return {'value': rows[0][0] if rows else None}


def write(register):
    with lock:
        db.execute('replace into registers values (:key, :value)', register)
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
