"""Registers with a log on the disk, for tests of unchanged programs. FLAW plants a mistake.

Any node answers, so clients have to contact only one. The key `members` stands for the members of a cluster.
"""
import os
import select
import socket
import sys
import zlib

FLAW = os.environ.get('FLAW', 'none')
values = {}
is_restart = os.path.exists('log')
print('starts', *sys.argv[1:], 'with data' if is_restart else 'without data', flush=True)


def record(key, value):
    return f'{zlib.crc32(f"{key} {value}".encode())} {key} {value}\n'.encode()


log = open('log', 'a+b', buffering=0)
log.seek(0)
for line in log.read().splitlines(keepends=True):
    key, _, value = line.decode(errors='replace').strip().partition(' ')[2].partition(' ')
    if line != record(key, value):
        sys.exit('FATAL: the log is damaged')
    values[key] = value

if FLAW == 'stays-away' and is_restart and os.environ['NODE'] == 'n2':
    print('Error: found a gap between logs', flush=True)
    os.read(os.pipe()[0], 1)


def answer(method, key, body, count):
    if count == 30 and FLAW == 'dies':
        raise RuntimeError('out of order')
    if key == '/status':
        return 200, 'primary' if os.environ['NODE'] == 'n1' else 'standby'
    if key == '/quit':
        sys.exit('removed from the cluster')
    if method == 'GET':
        return (200, values[key]) if key in values else (404, '')
    if FLAW != 'forgets' or count % 3 > 0:
        values[key] = body
        log.write(record(key, body))
        if FLAW != 'never-syncs':
            os.fsync(log.fileno())
    return (409 if FLAW == 'refuses' and count % 2 == 0 else 200), ''


def serve():
    server = socket.create_server((os.environ['HOST'], int(os.environ['PORT'])))
    if FLAW == 'never-serves':
        print('cannot spawn a worker', flush=True)
        os.read(os.pipe()[0], 1)
    unread, count = {}, 0
    while True:
        for ready in select.select([server, *unread], [], [])[0]:
            if ready is server:
                unread[server.accept()[0]] = ''
                continue
            try:
                data = ready.recv(65536).decode()
                if not data:
                    raise ConnectionError()
                unread[ready] += data
                head, gap, body = unread[ready].partition('\r\n\r\n')
                if not gap or len(body) < int(head.lower().partition('content-length:')[2].split('\r')[0] or 0):
                    continue
                unread[ready], count = '', count + 1
                status, text = answer(*head.split()[:2], body, count)
                ready.sendall(f'HTTP/1.1 {status} X\r\ncontent-length: {len(text)}\r\n\r\n{text}'.encode())
            except (ConnectionError, TimeoutError):
                del unread[ready]
                ready.close()


serve()
