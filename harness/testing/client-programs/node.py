"""Registers behind a protocol of lines. The first node has the data, and the others forward each request to it."""
import json
import os
import socket
import socketserver
import sys
import threading

own, first, flaw, version = sys.argv[1:]
is_restart = os.path.exists('started')
open('started', 'w').close()
print('version', version, flush=True)


def address_of(text):
    host, port = text.split(':')
    return host, int(port)


def perform(f, key, value, expected=None):
    if f == 'cas':
        is_applied = perform('read', key, None) == expected
        if is_applied:
            perform('write', key, value)
        return is_applied
    if f == 'write':
        with open(f'{key}.{value}.new', 'w') as file:
            json.dump(value, file)
        os.replace(file.name, f'{key}.value')
    elif os.path.exists(f'{key}.value'):
        with open(f'{key}.value') as file:
            return json.load(file)
    return value


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        try:
            line = self.rfile.readline()
            if line == b'snapshot\n':
                print('takes a snapshot', flush=True)
                self.wfile.write(b'null\n')
            elif line.startswith(b'GET '):
                while self.rfile.readline().strip():
                    pass
                role = json.dumps({'role': 'leader' if own == first else 'follower'})
                self.wfile.write(f'HTTP/1.0 200 OK\r\nContent-Length: {len(role)}\r\n\r\n{role}'.encode())
            elif not line.endswith(b'\n') or (flaw == 'stays-out' and is_restart):
                return
            elif own == first:
                with lock:
                    self.wfile.write(json.dumps(perform(*json.loads(line))).encode() + b'\n')
            else:
                with socket.create_connection(address_of(first), 1) as primary:
                    primary.sendall(line)
                    self.wfile.write(primary.makefile('rb').readline())
        except OSError:
            pass


lock = threading.Lock()
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(address_of(own), Handler).serve_forever()
