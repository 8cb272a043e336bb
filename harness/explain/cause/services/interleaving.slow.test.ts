/** Explains failures of whole services, and checks each line that the explanation names against its file. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execaNode } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { defineTarget } from '../../../../targets/definition.ts';
import { checkedTarget } from '../../../definitions/loading/load.ts';
import { expectValid, run } from '../../../library/library.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { REPRODUCTION_VERSION, type Reproduction } from '../../../plan/reproduction/reproduction.ts';
import type { TestResult } from '../../../runner/result.ts';
import { codeAt } from '../../../testing/explain/services.ts';
import { pairs, runPair } from '../../../testing/pairs/pairs.ts';
import { type Cause, causeOf } from '../steps.ts';
import { storedCause } from '../stored-cause.ts';

const store = mkdtempSync(join(tmpdir(), 'harness-interleaving-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const fileOf = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const TIMEOUT_MS = 600_000;

async function explained(running: Promise<TestResult>) {
  const result = await running;
  const message = await expectValid(result, { shrinkSeconds: 500 }).then(String, (error: Error) => error.message);
  return { message, ...checked(storedCause({ path: result.run ?? '' })) };
}

function checked(cause: Cause | undefined) {
  const actions = cause?.interleaving?.actions ?? [];
  for (const line of actions.flatMap(({ source }) => source))
    expect(codeAt(line).slice(0, 100)).toBe(line.code?.slice(0, 100));
  const calls = actions.filter(({ kind }) => kind === 'call');
  return { cause, actions, calls, codeOf: (at: number) => calls.map(({ source }) => source[at]?.code) };
}

test('booking: both requests read the seat before one of them writes it', {
  timeout: TIMEOUT_MS,
}, async () => {
  const options = { keyCount: 1, timeLimitSeconds: 1, store };
  const { message, cause, calls } = await explained(run(fileOf('../../../../examples/booking/target.yaml'), options));
  const race = calls.slice(-4);
  const seen = race.map(
    ({ text, source }) => `${text.slice(10).replace(/[67]/, 'N')} ${source.map(({ line }) => line)}`,
  );
  const [get, put] = ['GET /0 -> 200 5 15,31,42', 'PUT /0 N -> 204 20,32,42'];
  expect(seen).toEqual([get, get, put, put]);
  expect(new Set(race.map(({ client, text }) => `${client} ${text.slice(10, 13)}`)).size).toBe(4);
  expect(message).toMatch(/at \(s\) +client \d +client \d[\s\S]+api\.mjs:15 < api\.mjs:31/);
  const labels = cause?.picture.messages.map(({ label }) => label);
  expect(labels).toEqual(expect.arrayContaining(['GET /0', '200 5', '204']));
  expect(labels?.filter((label) => /DATA|#/.test(label ?? ''))).toEqual([]);
});

const registers = fileOf('../../../testing/explain/fixtures/registers/main.ts');
const BUNDLING = ['--format', 'cjs', '--platform', 'node', '--minify', '--sourcemap'];
/** The first two take turns, so it needs the third to lose an update. */
const threeAtOnce: Reproduction = {
  version: REPRODUCTION_VERSION,
  failure: { checker: 'linearizable', shape: 'lost-update', because: '' },
  nodes: ['n1', 'n2'],
  timing: { messages: 'constant', syncs: 'constant' },
  operations: [
    { atMs: 200, client: 0, contact: 'n2', f: 'write', value: { key: 0, value: 1 } },
    // These leave two idle connections to the store, so that no request waits for a new one.
    ...[4, 5].map((client) => ({ atMs: 250, client, contact: 'n2', f: 'read', value: { key: 0 } })),
    ...[1, 2, 3].map((client) => {
      return { atMs: 300 + client / 10, client, contact: 'n2', f: 'cas', value: { key: 0, from: 1, to: 1 + client } };
    }),
  ],
  faults: [],
  messages: [],
  untilMs: 400,
};
const compiled = join(store, 'build/main.cjs');

test.each([
  ['tsx', ['tsx', registers]],
  ['type stripping', ['node', registers]],
  ['a minified bundle with a source map', ['node', compiled]],
])('three requests race in Express and TypeScript, run by %s', { timeout: TIMEOUT_MS }, async (_name, command) => {
  if (command.includes(compiled))
    await execaNode(fileOf('../../../../node_modules/rolldown/bin/cli.mjs'), [registers, '-o', compiled, ...BUNDLING]);
  const value = defineTarget({
    name: 'registers',
    ports: 8080,
    local: { command },
    environment: { ADDRESS: '{{address}}', FIRST: '{{first}}' },
    contacts: ['n2'],
    operations: {
      read: { request: 'GET /keys/{{key}}', absent: 404 },
      write: { request: 'PUT /keys/{{key}}', body: { value: '{{value}}' } },
      cas: { request: 'POST /keys/{{key}}', body: { from: '{{from}}', to: '{{to}}' }, refused: 409 },
    },
  });
  const target = await checkedTarget({ file: 'registers', value, lineOf: () => undefined }, process.cwd());
  const plan = planOf({ ...DEFAULTS, target, nodes: 2, nemesis: 'none', seed: 1 });
  const { actions, calls, codeOf } = checked(await causeOf({ ...plan, reproduction: threeAtOnce }, { target }));
  expect(new Set(calls.map(({ client }) => client)).size).toBe(6);
  expect(calls.filter(({ client }) => client === undefined)).toEqual([]);
  expect(codeOf(0).filter((code) => !code?.includes('http.request('))).toEqual([]);
  expect(codeOf(1).map((code) => /call\('(\w+)'/.exec(code ?? '')?.[1])).toEqual(
    calls.map(({ text }) => text.slice(10, 13)),
  );
  expect(actions.flatMap(({ source }) => source).filter(({ file }) => !/registers\/\w+\.ts$/.test(file))).toEqual([]);
});

test('each call of a file and each wait of two racing requests has one row', { timeout: TIMEOUT_MS }, async () => {
  const value = defineTarget({
    name: 'ledger',
    ports: 8080,
    local: { command: ['node', fileOf('../../../testing/explain/fixtures/ledger.mjs')] },
    environment: { PORT: '{{port}}' },
    operations: {
      read: { request: 'GET /{{key}}' },
      write: { request: 'PUT /{{key}}/{{value}}' },
      cas: { request: 'POST /{{key}}/{{to}}/{{from}}', refused: 409 },
    },
  });
  const target = await checkedTarget({ file: 'ledger', value, lineOf: () => undefined }, process.cwd());
  const plan = planOf({ ...DEFAULTS, target, nodes: 1, nemesis: 'none', seed: 1 });
  const operations = [
    { atMs: 200, client: 0, contact: 'n1', f: 'write', value: { key: 0, value: 1 } },
    ...[1, 2].map((client) => ({
      atMs: 300,
      client,
      contact: 'n1',
      f: 'cas',
      value: { key: 0, from: 1, to: 1 + client },
    })),
  ];
  const reproduction = { ...threeAtOnce, nodes: ['n1'], operations };
  const { actions } = checked(await causeOf({ ...plan, reproduction }, { target }));
  const rowsOf = (client: string) =>
    actions
      .filter((one) => one.client === client && (one.kind === 'file' || one.kind === 'wait'))
      .map(({ text, source }) => `${source[0]?.line} ${text.replaceAll(/ \(takes .+| [\d.]+ ms|-\d/g, '')}`);
  const calls = ['17 n1 calls open next', '18 n1 calls writeFile next', '19 n1 calls close next'];
  const writing = [...calls, '20 n1 calls rename next to value', '21 n1 calls writeSync log'];
  expect(rowsOf('c0')).toEqual(['10 n1 calls readFile value -> ENOENT', ...writing]);
  for (const client of ['c1', 'c2'])
    expect(rowsOf(client)).toEqual(['10 n1 calls readFile value -> 1', '16 n1 waits for a timer', ...writing]);
});

test.each([
  ['await-race.mjs timer', 'wait', /setTimeout\(/],
  ['cache-fill.mjs', 'file', /(?:readFile|writeFileSync|renameSync)\(/],
])('the faulty %s', { timeout: TIMEOUT_MS }, async (service, kind, code) => {
  const [pair] = pairs.filter((one) => one.service === service);
  if (pair === undefined) throw new Error(`no pair ${service}`);
  const { actions } = await explained(runPair(pair, 'faulty', { seeds: 10, store }));
  const lines = actions.flatMap((action) => (action.kind === kind ? action.source.slice(0, 1) : []));
  expect(lines.length).toBeGreaterThan(0);
  for (const line of lines) expect(line.code).toMatch(code);
});
