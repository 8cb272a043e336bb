/** A target that can never pass is refused with its line, and nothing else is. */
import { expect, test } from 'vitest';
import { entriesOf } from '../campaign/draws/entries.ts';
import type { JsonObject } from '../core/json.ts';
import { checkedTarget } from '../definitions/loading/load.ts';
import { builtInWorkload } from '../workloads/index.ts';
import { DEFAULTS, type PlanOptions } from './plan.ts';
import { planOf, recordedPlanOf } from './plan-of.ts';
import { planIn } from './stored-plan.ts';
import { obstacleIn } from './undecidable.ts';

const operations = { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } };
const command = [process.execPath, '--version'];
const STORE = { ports: 8080, local: { command }, operations };
const ROLE = { http: '/status', role: 'body.role', primary: 'leader' };
const TERM = { ...ROLE, term: 'body.term' };
const servicesWith = (status?: object) => ({ operations, services: { api: { command, port: 8080, status } } });

function optionsWith(fields: object, more: Partial<PlanOptions> = {}) {
  const lineOf = ([field]: readonly unknown[]) => (field === 'promises' ? 7 : 9);
  const target = checkedTarget({ file: 'kv.yaml', value: { name: 'kv', ...fields }, lineOf }, process.cwd());
  return { ...DEFAULTS, workload: undefined, env: 'local', nodes: 1, seed: 1, ...more, target };
}

test.each([
  [
    { ...STORE, promises: 'consensus' },
    'risingTerms and oneLeaderPerTerm, because the target has no status: add a status with primary and term, or keep only { majorityServes: true } of these promises',
  ],
  [
    { ...STORE, status: ROLE, promises: { oneLeaderPerTerm: true } },
    'oneLeaderPerTerm, because the status of the target has no term: add term to it, or remove this promise',
  ],
  [{ ...servicesWith(), promises: { risingTerms: true } }, 'risingTerms, because the target has no status'],
  [{ ...servicesWith(TERM), promises: 'consensus' }, 'majorityServes, because the nodes of a target with services'],
])('refuses a promise that no run can check (%#)', (fields, reason) => {
  expect(() => planOf(optionsWith(fields))).toThrow(`kv.yaml:7: promises: no run can check ${reason}`);
});

test('refuses the promise of a majority whose nodes the harness cannot start', () => {
  const more = { env: 'existing', addresses: ['127.0.0.1:1'] };
  expect(() => planOf(optionsWith({ operations, promises: { majorityServes: true } }, more))).toThrow('local.command');
});

test.each([
  STORE,
  { ...STORE, promises: { risingTerms: false, oneLeaderPerTerm: false, majorityServes: true } },
  { ...STORE, status: TERM, promises: 'consensus' },
  { ...STORE, status: () => undefined, promises: 'consensus' },
  { ...servicesWith(TERM), promises: { risingTerms: true } },
  { ...servicesWith(), promises: { majorityServes: true }, waivesMajority: () => true },
])('takes a target that can pass (%#)', (fields) => {
  expect(planOf(optionsWith(fields)).target).toBe('kv');
});

test('a stored run and a planted bug keep their plans, and the verdict has the reason of the refusal', () => {
  const options = optionsWith({ ...STORE, promises: 'consensus', bugs: [{ name: 'stale', rule: 'Reads are new.' }] });
  expect(planOf({ ...options, bug: ['stale'] }).bug).toBe('stale');
  const stored = recordedPlanOf(options);
  expect(planIn(stored as unknown as JsonObject, 'plan.json', options.target).seed).toBe(stored.seed);
  expect(obstacleIn(options.target, 'risingTerms')).toMatch(/^the target has no status: add /);
});

test('a workload without an ending is refused where it would run, and a campaign does not leave it out', () => {
  const endless = { ...builtInWorkload('register'), name: 'endless', finalGenerator: undefined };
  const options = optionsWith({ ...STORE, operations: undefined, open: () => ({}), workloads: ['register', endless] });
  const sentence = 'kv.yaml:9: workloads.1: the workload endless has no finalGenerator';
  expect(planOf(options).workload).toBe('register');
  expect(() => planOf({ ...options, workload: 'endless' })).toThrow(sentence);
  expect(() => entriesOf({ env: ['local'] }, () => '', options.target)).toThrow(sentence);
});

test('refuses a watcher wherever it would run itself', () => {
  const watched = [process.execPath, '--watch', 'server.js'];
  const service = { operations, services: { api: { command: watched, port: 8080 } } };
  const store = { ...STORE, local: { command: watched } };
  expect(() => planOf(optionsWith(store))).toThrow('kv.yaml:9: local: node --watch keeps running');
  expect(() => planOf(optionsWith(service))).toThrow('kv.yaml:9: services: node --watch keeps running');
  expect(planOf(optionsWith(store, { env: 'sim' })).env).toBe('sim');
  expect(recordedPlanOf(optionsWith(store)).env).toBe('local');
});
