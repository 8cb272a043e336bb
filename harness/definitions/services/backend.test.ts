/** Which targets need network isolation. */
import { expect, test } from 'vitest';
import type { AnyDefinition } from '../../../targets/definition.ts';
import { targetNamed } from '../names.ts';
import { definesBackend, needsIsolation } from './backend.ts';

const STORE = { name: 'kv', ports: 80, local: { command: 'kv --peer http://{{address}}' } };

test.each<[fields: object, isBackend: boolean]>([
  [{}, false],
  [{ environment: { LISTEN: '{{address}}' } }, false],
  [{ operations: { read: { request: 'GET /', headers: { authorization: '{{secret.TOKEN}}' } } } }, false],
  [{ local: undefined, services: { db: { use: 'postgres' } } }, false],
  [{ local: undefined, services: { db: { use: 'postgres' }, api: { command: 'api' } } }, true],
  [{ requests: { pay: { request: 'POST /' } } }, true],
  [{ outside: {} }, true],
  [{ environment: { UPSTREAM: '{{secret.UPSTREAM}}' } }, true],
  [{ environment: { STRIPE_KEY: 'abc' } }, true],
  [{ environment: { SMTP_PASS: 'abc' } }, true],
  [{ files: { 'kv.conf': 'backup = https://s3.example/kv' } }, true],
  [{ local: { command: 'node --env-file={{folder}}/vars kv.js' } }, true],
  [{ local: { command: 'kv', workingDirectory: '.' } }, true],
])('a store with %j is a backend: %s', (fields, isBackend) => {
  expect(definesBackend({ ...STORE, ...fields } as AnyDefinition)).toBe(isBackend);
});

test("a secret in the settings of a run makes a backend of a user's server, and not of a built-in one", () => {
  const [etcd, settings] = [targetNamed('etcd'), { token: '{{secret.TOKEN}}' }];
  const own = { ...etcd, isBackend: false };
  expect([needsIsolation(own, settings), needsIsolation(own, {}), needsIsolation(etcd, settings)]).toEqual([
    true,
    false,
    false,
  ]);
});
