/** Which lines of node logs make a run invalid, and which assertions count as reached. */
import { existsSync, mkdirSync, mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Service } from '../../../targets/target.ts';
import { addSecret } from '../../core/secrets.ts';
import { removeLeftovers } from '../../environments/real/leftovers.ts';
import { NodeLogs } from './node-logs.ts';

const program = { kind: 'service', logs: ['log'] } as const satisfies Partial<Service> as unknown as Service;

function logsWith(rules: { forbidden?: string[]; allowed?: string[] } = {}, stored?: string) {
  const reached: string[] = [];
  const logs = new NodeLogs({
    rules: { forbidden: [], allowed: [], ...rules },
    program,
    plan: { env: 'sim' },
    stored,
    reached: (situation) => reached.push(situation),
  });
  return { logs, reached };
}

describe('a line of a log', () => {
  test.each([
    ['server: WARNING: DATA RACE', false],
    ['server: ==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x1', false],
    ['server: store.c:12:7: runtime error: signed integer overflow', false],
    ["server: thread 'tokio-runtime-worker' (12) panicked at src/main.rs:7:5:", false],
    ['server: java.lang.AssertionError: commit index fell', false],
    ['server: checksum mismatch in page 7', false],
    ['server: checksum mismatch in page 7, repaired', true],
    ['server: the race was lost, no data', true],
    ['server: a thread panicked, says a user', true],
  ])('%s', (line, isFine) => {
    const { logs } = logsWith({ forbidden: ['checksum mismatch'], allowed: ['repaired$'] });
    logs.read('n1', line);
    expect(logs.verdicts().logs?.valid ?? true).toBe(isFine);
    logs.discard();
  });
});

const assertion = (fields: object) => `3.200 server: ${JSON.stringify({ antithesis_assert: fields })}`;
const always = { assert_type: 'always', must_hit: true, message: 'terms never fall' };

describe('an assertion', () => {
  test.each([
    ['that holds', { ...always, hit: true, condition: true }, true, ['terms never fall']],
    ['that is false', { ...always, hit: true, condition: false, details: { term: 3 } }, false, []],
    ['that was not evaluated', { ...always, hit: false, condition: false }, undefined, []],
    ['sometimes, not yet', { assert_type: 'sometimes', hit: true, message: 'full', condition: false }, true, []],
    ['sometimes', { assert_type: 'sometimes', hit: true, message: 'full', condition: true }, true, ['full']],
    [
      'that must not be reached',
      { assert_type: 'reachability', must_hit: false, hit: true, message: 'no way', condition: false },
      false,
      [],
    ],
  ])('%s', (_, fields, valid, situations) => {
    const { logs, reached } = logsWith();
    logs.read('n1', assertion(fields));
    expect(logs.verdicts().assertions?.valid).toBe(valid);
    expect(reached).toEqual(situations);
    logs.discard();
  });

  test('counts behind one that was cut off', () => {
    const { logs } = logsWith();
    logs.read('n1', assertion(always).slice(0, -5) + assertion({ ...always, condition: false }));
    expect(logs.verdicts().assertions?.valid).toBe(false);
    logs.discard();
  });

  test('that was cut off by a kill is ignored', () => {
    const { logs } = logsWith();
    logs.read('n1', assertion({ ...always, condition: false }).slice(0, -5));
    expect(logs.verdicts()).toEqual({});
    logs.discard();
  });
});

test('log files of the nodes are read, and deleted if the run has no store', async () => {
  const { logs } = logsWith();
  const folder = join(logs.folder ?? '', 'n2', 'log');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'sdk.jsonl'), `${assertion({ ...always, hit: true, condition: false })}\n`);
  await logs.readFiles(['n1', 'n2']);
  expect(logs.verdicts().assertions).toMatchObject({
    valid: false,
    because: 'n2 reported a false assertion: terms never fall',
    witness: [{ node: 'n2' }],
  });
  logs.discard();
  expect(existsSync(folder)).toBe(false);
});

test.each([
  ['api: createUser({ email: key-N@example.com }) >> Error: no table "users"', 'Error: no table "users"'],
  ['2025-01-01 00:00:1N UTC [N] ERROR:  relation "t" does not exist', 'ERROR: relation "t" does not exist'],
  ['api: sqlalchemy.exc.IntegrityError: key N is taken', 'sqlalchemy.exc.IntegrityError: key 1 is taken'],
  ['{"level":50,"time":N,"err":{"type":"E","message":"no \\"t\\""},"msg":"failed"}', 'no "t"'],
  ['\u001b[31m[Nest] N ERROR [Handler] QueryFailedError: no t\u001b[39m', 'QueryFailedError: no t'],
  ['GET /errors/N 200', undefined],
  ['{"level":30,"msg":"N errors"}', undefined],
  ['    at handleError (/app/error.js:N:1)', undefined],
])('the most frequent error of %s', (line, text) => {
  const { logs } = logsWith();
  logs.read('n2', 'TypeError: only once');
  for (const number of '123') logs.read('n1', line.replaceAll(/N\b/g, number));
  const once = { node: 'n2', text: 'TypeError: only once', count: 1 };
  expect(logs.errors()).toEqual(text === undefined ? [once] : [{ node: 'n1', text, count: 3 }, once]);
  expect(logs.verdicts()).toEqual({});
  logs.discard();
});

test('a log file with a secret is judged as it is, and is never in the store like that', async () => {
  using store = mkdtempDisposableSync(join(tmpdir(), 'stored-logs-'));
  addSecret('KEY', 'Xk9mP2qLr7Tb');
  const { logs } = logsWith({ forbidden: ['key Xk9m'] }, store.path);
  const folder = join(logs.folder ?? '', 'n1', 'log');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'out'), 'é key Xk9mP2qLr7Tb\n');
  await logs.readFiles(['n1']);
  expect([logs.verdicts().logs?.valid, readdirSync(store.path)]).toEqual([false, []]);
  await logs.store();
  logs.discard();
  expect(readFileSync(join(store.path, 'n1/log/out'), 'utf8')).toBe('é key {{secret.KEY}}\n');
  expect(existsSync(folder)).toBe(false);
});

test('the log files of a killed run are removed with its other leftovers', async () => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'killed-logs-'));
  vi.stubEnv('TMPDIR', temporary.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { folder = '' } = logsWith().logs;
  writeFileSync(join(folder, 'out'), 'a secret');
  expect(await removeLeftovers()).toEqual([]);
  const entry = JSON.parse(readFileSync(`${folder}.json`, 'utf8'));
  writeFileSync(`${folder}.json`, JSON.stringify({ ...entry, owner: { ...entry.owner, started: 'earlier@1' } }));
  expect(await removeLeftovers()).toMatchObject([{ what: folder }]);
  expect(readdirSync(temporary.path)).toEqual([]);
});
