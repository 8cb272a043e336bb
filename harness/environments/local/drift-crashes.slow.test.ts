/** A crash during a drift counts, unless the server may have started a program just before it. */
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import { build, root } from '../../testing/built.ts';
import { Sandbox } from '../../testing/cli.ts';
import { missing } from '../../testing/environments/namespaces.ts';
import { programFor, reasonToSkip } from '../../testing/optional.ts';
import { vdsoObstacle } from './clock.ts';

/** It acts as soon as its monotonic clock has drifted. */
const serverThat = (act: string): string => `import http.server, os, threading, time
values = {}
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path in values else 404)
        self.end_headers()
        self.wfile.write(values.get(self.path, b''))
    def do_PUT(self):
        values[self.path] = self.rfile.read(int(self.headers['content-length']))
        self.do_GET()
def lead():
    return max(time.monotonic() - float(open('/proc/uptime').read().split()[0]) for _ in range(5))
def watch():
    while abs(lead() - first) < 0.04:
        time.sleep(0.01)
    ${act}
first = lead()
threading.Thread(target=watch).start()
http.server.HTTPServer((os.environ['HOST'], int(os.environ['PORT'])), Handler).serve_forever()`;

const TARGET = {
  name: 'registers',
  nodes: 1,
  ports: 8080,
  local: { command: 'python3 -IS {{folder}}/server.py' },
  environment: { HOST: '{{host}}', PORT: '{{port}}' },
  operations: {
    read: { request: 'GET /{{key}}', absent: 404 },
    write: { request: 'PUT /{{key}}', body: '{{value}}' },
  },
};

const sandbox = new Sandbox();
const obstacle = reasonToSkip('local', (await vdsoObstacle()) ?? (await missing('rootless')));
beforeAll(build, 300_000);

test.skipIf(obstacle !== undefined || programFor('local', ['python3']) === undefined).each([
  ['by itself', 'os._exit(3)', 1, /n1 failed/],
  ['in a new program', "os.execvp('false', ['false'])", 2, /during a drift/],
])('a server that crashes %s', async (_, act, exitCode, says) => {
  sandbox.write('server.py', serverThat(act));
  const target = sandbox.write('target.json', JSON.stringify(TARGET));
  const flags =
    '--env local --fabric rootless --nemesis clock:race@1 --time-limit 4 --recovery 2 --rate 10 --no-shrink';
  const words = ['test', '--seed', '1', '--target', target, '--store', sandbox.path('store'), ...flags.split(' ')];
  const result = await execa(process.execPath, [join(root, 'bin/harness.js'), ...words], { reject: false, all: true });
  const text = result.all.replaceAll(/\s+/g, ' ');
  expect({ exitCode: result.exitCode, text }).toEqual({ exitCode, text: expect.stringMatching(says) });
});
