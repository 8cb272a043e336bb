import { expect, test } from 'vitest';
import { isRestartEvent } from '../../../histories/faults.ts';
import { Sandbox } from '../../testing/cli.ts';
import { tinyRun } from '../../testing/search/event-faults.ts';

/** It ends at its first request. The recovery of the run waits until it is back. */
const SERVER = `import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
const { HOST, PORT, MARK } = process.env;
createServer((_request, response) => {
  if (existsSync(MARK)) return response.writeHead(404).end();
  writeFileSync(MARK, '');
  process.exit(1);
}).listen(Number(PORT), HOST);`;

const sandbox = new Sandbox();

test.for(['sim', 'local'])('a restart by a rule is in the history, in %s', async (env) => {
  const api = { command: ['node', sandbox.write('server.mjs', SERVER)], port: 8080, restart: 'always' as const };
  const definition = {
    name: 'ending',
    services: { api },
    environment: { HOST: '{{host}}', PORT: '{{port}}', MARK: '{{directory}}/ended' },
    operations: { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'GET /{{key}}/{{value}}' } },
  };
  const fabric = env === 'local' ? 'proxy' : undefined;
  const { history } = await tinyRun(definition, { env, fabric, rate: 10, timeLimitSeconds: 1, recoverySeconds: 5 });
  expect(history.filter(isRestartEvent).map(({ value }) => value)).toEqual([{ node: 'api', cause: 'restart-rule' }]);
});
