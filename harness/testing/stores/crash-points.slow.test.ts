import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { shrink } from '../../search/shrink.ts';
import { firstFailure, follow, tinyRun } from '../search/event-faults.ts';
import { reasonWithoutPython } from '../unchanged/machine.ts';
import { compiledStores, STORES } from './copy.ts';

const PROTOCOL = join(STORES, 'protocol.mjs');
const optionsOf = (mode: string, nemesis = 'crash:points') => ({
  env: 'sim',
  nemesis,
  settings: { mode },
  timeLimitSeconds: 4,
  rate: 100,
  opsPerKey: 10,
  failFast: true,
});

describe.skipIf(reasonWithoutPython())('an unchanged program', () => {
  let folder: string;
  let target: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'stores-'));
    target = compiledStores(folder);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test('a kill within a change names its file', async () => {
    const run = await firstFailure(target, optionsOf('truncates', 'crash:points+kill'), 3);
    expect(JSON.stringify(run?.result.checkers)).toMatch(/The kill at .* right after n1 sets the length of state/);
  });

  test.for([
    ['rename-first', 'ok-replace', 'crash:points'],
    ['head-first', 'ok-head', 'crash:points'],
    ['recovery-rewrites', 'ok-log', 'crash:points'],
    ['recovery-no-sync', 'ok-log', 'crash:kill-then-power'],
  ] as const)('%s fails and %s passes under %s', async ([faulty, correct, nemesis]) => {
    expect(await firstFailure(target, optionsOf(faulty, nemesis), 3)).toBeDefined();
    expect((await tinyRun(target, optionsOf(correct, nemesis))).result.valid).toBe(true);
  });
});

test('the failure of a protocol shrinks to one crash', async () => {
  const run = await firstFailure(PROTOCOL, { ...optionsOf('two-files'), timeLimitSeconds: 20 }, 3);
  const { plan } = (run && (await shrink(run))) ?? expect.unreachable('no failure was shrunk');
  expect(plan.reproduction.faults).toMatchObject([{ f: 'start-crash', value: { after: 'write', kind: 'head' } }]);
  expect((await follow(plan, run?.target)).result.valid).toBe(false);
});

test('plain crash tries points', async () => {
  const { result } = await tinyRun(PROTOCOL, optionsOf('ok-log', 'crash'));
  expect(result.valid).toBe(true);
  expect(result.tested?.crashPoints?.['write log (unsynced data)']).toBeGreaterThan(0);
});

test('replicas do not hide a missing sync, and a correct cluster serves without a minority', async () => {
  const options = { nemesis: 'crash:points', nodes: 3, timeLimitSeconds: 15, readBack: true };
  expect(await firstFailure('raft', { ...options, bug: ['log-not-synced'] }, 2)).toBeDefined();
  const { result } = await tinyRun('raft', options);
  expect([result.valid, result.tested?.warning]).toEqual([true, undefined]);
  expect(result.tested?.faults.kill?.times).toBeGreaterThan(1);
});

test('the node of a point crashes, also if another nemesis has started it', async () => {
  const options = { nemesis: 'crash:points,disk:fail-sync@0.2', nodes: 3, timeLimitSeconds: 30 };
  const crashes = (await tinyRun('raft', options)).history.filter(({ f }) => f === 'start-crash');
  expect(crashes.length).toBeGreaterThan(20);
  for (const { value } of crashes) {
    const { node, nodes } = Object(value).decision;
    expect(nodes).toContain(node);
  }
});
