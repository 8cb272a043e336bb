/** What a restart rule excuses, in each way of running a service that needs no container. */
import { describe, expect, test } from 'vitest';
import { isRestartEvent } from '../../../histories/faults.ts';
import type { ServiceDefinition } from '../../../targets/definition.ts';
import { canExecute } from '../../environments/executables.ts';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { Sandbox } from '../../testing/cli.ts';
import { reasonToSkip } from '../../testing/optional.ts';
import { tinyRun } from '../../testing/search/event-faults.ts';

/** It ends at its eighth request, unless CODE is empty. The recovery of the run waits until it is back. */
const API = `import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
const { HOST, PORT, MARK, CODE } = process.env;
let requests = 0;
createServer((_request, response) => {
  if (CODE === '' || ++requests < 8 || existsSync(MARK)) return response.writeHead(404).end();
  writeFileSync(MARK, '');
  if (CODE === '1') throw new TypeError('order is undefined');
  process.exit(0);
}).listen(Number(PORT), HOST);`;

const API_IN_PYTHON = `import itertools, os, http.server, socketserver
requests = itertools.count(1)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if next(requests) == 8 and not os.path.exists(os.environ['MARK']):
            open(os.environ['MARK'], 'w').close()
            print('TypeError: order is undefined', flush=True)
            os._exit(int(os.environ['CODE']))
        self.send_response(404)
        self.send_header('content-length', '0')
        self.end_headers()
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer((os.environ['HOST'], int(os.environ['PORT'])), Handler).serve_forever()
`;

/** It ends whenever the API is away. */
const WORKER = `const { API } = process.env;
setInterval(() => fetch(API).then((answer) => answer.text()), 50);`;

const sandbox = new Sandbox();
const OPERATIONS = { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'GET /{{key}}/{{value}}' } };

function run(
  services: { readonly [name: string]: ServiceDefinition },
  environment: object,
  options: Parameters<typeof tinyRun>[1],
) {
  const definition = {
    name: 'ending',
    services,
    environment: { HOST: '{{host}}', PORT: '{{port}}', MARK: '{{directory}}/ended', ...environment },
    operations: OPERATIONS,
  };
  return tinyRun(definition, { rate: 30, timeLimitSeconds: 1, recoverySeconds: 2, ...options });
}

const obstacle = reasonToSkip(
  'servers',
  binariesObstacle() ?? (canExecute('python3') ? undefined : 'python3 is not on the PATH'),
);

describe.for([
  { name: 'simulated Node.js', env: 'sim', command: ['node'], source: API },
  { name: 'an unchanged server', env: 'sim', command: ['python3', '-IS'], source: API_IN_PYTHON },
  { name: 'a real process', env: 'local', fabric: 'proxy', command: ['node'], source: API },
])('$name with restart: always', ({ env, fabric, command, source }) => {
  const endWith = (CODE: string) => {
    const file = sandbox.write(source === API ? 'api.mjs' : 'api.py', source);
    const api = { command: [...command, file], port: 8080, restart: 'always' as const };
    return run({ api }, { CODE }, { env, fabric, recoverySeconds: CODE === '0' ? 5 : 2 });
  };
  const skip = source === API_IN_PYTHON && obstacle !== undefined;

  test('may end with exit code 0, and the history has its restart', { skip }, async () => {
    const { history, result } = await endWith('0');
    expect(history.filter(isRestartEvent).map(({ value }) => value)).toEqual([{ node: 'api', cause: 'restart-rule' }]);
    expect([result.checkers.nodes, result.tested?.warnings]).toEqual([{ valid: true }, undefined]);
  });

  test('must not crash without a fault', { skip }, async () => {
    const { result } = await endWith('1');
    expect(result.valid, JSON.stringify(result.checkers)).toBe(false);
    expect(result.checkers.nodes).toMatchObject({ because: expect.stringMatching(/api failed.*order is undefined/s) });
    expect(result.tested?.warnings?.['crash-without-fault']).toMatch(/crash of api, .* no fault/);
  });
});

describe('a worker that ends while the API is away', () => {
  const runWith = (fields: object, options: Parameters<typeof tinyRun>[1]) => {
    const late = `await new Promise((resolve) => setTimeout(resolve, 500));\n${API}`;
    const api = { command: ['node', sandbox.write('api.mjs', late)], port: 8080 };
    const worker = {
      command: ['node', sandbox.write('worker.mjs', WORKER)],
      restart: 'on-failure' as const,
      ...fields,
    };
    return run({ api, worker }, { CODE: '', API: '{{api.url}}' }, { env: 'sim', ...options });
  };

  test('is excused during the start', async () => {
    const { result } = await runWith({}, {});
    expect(result.checkers.nodes).toEqual({ valid: true });
    expect(result.tested?.warnings).toEqual({
      'crash-at-start': expect.stringMatching(/excused \d crashes of worker during the start: .*fetch failed/),
    });
  });

  test('is excused after a kill', async () => {
    const { result } = await runWith({ dependsOn: ['api'] }, { nemesis: 'kill:api@1', timeLimitSeconds: 4 });
    expect(result.checkers.nodes).toEqual({ valid: true });
    expect(result.tested?.warnings).toEqual({
      'crash-after-fault': expect.stringMatching(/excused \d+ crash(es)? of worker after faults: .*fetch failed/),
    });
  });
});
