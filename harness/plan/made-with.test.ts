/** The versions and hashes that runs record, and the changes that are found with them. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { changesSince } from '../core/versions.ts';
import { findTarget } from '../definitions/loading/loaded.ts';
import { madeWith } from './made-with.ts';
import { DEFAULTS } from './plan.ts';
import { planOf } from './plan-of.ts';

const PROJECT = {
  'target.yaml': `name: shop
ports: 80
settings: { kind: [api] }
local:
  command:
    web: node --env-file={{folder}}/shop.env {{folder}}/{{settings.kind}}.ts --data {{directory}}
    worker: /usr/bin/env python3 {{folder}}/jobs/main.py
operations:
  read: { request: "GET /{{key}}" }
  write: { request: "PUT /{{key}}", body: "{{value}}" }`,
  'api.ts': "import { a } from './lib/seats.js'; import 'router'; await import('./late.mjs');",
  'lib/seats.ts': "const b = require('./old'); import '../api.ts';",
  'lib/old/index.js': '',
  'late.mjs': '',
  'shop.env': '',
  'jobs/main.py': 'import queue',
  'node_modules/router/package.json': '{"version":"1.0.0"}',
};

/** Each call has a folder of its own, as another checkout would. */
async function versionsOf(files: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'made with '));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const target = await findTarget('./target.yaml', folder);
  return madeWith(planOf({ ...DEFAULTS, env: 'local', target, seed: 1 }), target);
}

test.each([
  ['api.ts', ['api.ts']],
  ['lib/old/index.js', ['api.ts']],
  ['late.mjs', ['api.ts']],
  ['node_modules/router/package.json', ['api.ts']],
  ['shop.env', ['shop.env']],
  ['jobs/queue.py', ['jobs/main.py']],
  ['unused.js', []],
])('a change of %s is a change of %j', async (file, programs) => {
  const changes = changesSince(await versionsOf(PROJECT), await versionsOf({ ...PROJECT, [file]: 'changed' }));
  expect(changes).toEqual(programs.map((name) => `the code of ${name} or of its imports has changed`));
});

const NOW = { package: '1.1.0', node: '24.1.0', simulation: 3, servers: { etcd: '3.6.0' } };

test.each([
  [{ ...NOW, later: true }, []],
  [{ ...NOW, package: '1.0.0' }, ['the harness was 1.0.0 and is 1.1.0 now']],
  [{ ...NOW, simulation: 2 }, ['the simulation was version 2 and is version 3 now']],
  [{ ...NOW, servers: { etcd: '3.4.23' } }, ['etcd was 3.4.23 and is 3.6.0 now']],
  [undefined, ['the harness was one that recorded no versions, and is 1.1.0 now']],
  [{ ...NOW, code: null }, ['the field madeWith is damaged, so the earlier versions are unknown']],
])('changes since %j', (stored, changes) => {
  expect(changesSince(stored, NOW)).toEqual(changes);
});

test('a program with another name is a change', () => {
  const changes = changesSince({ ...NOW, code: { 'a.js': '1' } }, { ...NOW, code: { 'b.js': '2' } });
  expect(changes).toEqual(['a.js is no longer used', 'b.js is new']);
});
