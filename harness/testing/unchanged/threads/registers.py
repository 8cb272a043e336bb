"""Correct registers with a thread for each connection, and a synced log under one lock. Arguments: host and port."""
import os
import socket
import sys
import threading

lock = threading.Lock()
log = open('log', 'a+b', buffering=0)
log.seek(0)
values = dict(line.split('/') for line in log.read().decode().split())


def answer(path):
    key, is_write, written = path.partition('/')
    with lock:
        if is_write:
            log.write(f'{path}\n'.encode())
            os.fsync(log.fileno())
            values[key] = written
        return values.get(key, 'null')


def serve(connection):
    try:
        for line in connection.makefile():
            if line.endswith(' HTTP/1.1\n'):
                path = line.split()[1][1:]
            elif line == '\n':
                body = answer(path)
                connection.sendall(f'HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}'.encode())
    except (ConnectionError, TimeoutError):
        pass  # The client has given up.
    connection.close()


server = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    threading.Thread(target=serve, args=[server.accept()[0]]).start()
