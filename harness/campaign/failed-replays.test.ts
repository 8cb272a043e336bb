import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { symptomOf } from '../runner/bug/symptom.ts';
import { planWith } from '../testing/runner.ts';
import type { KnownBug } from './bugs/known-bugs.ts';
import { failedReplayOf } from './bugs/replays.ts';
import { factsOf, type Sighting } from './bugs/sighting.ts';
import { distinctReplays, readFailedReplays, writeFailedReplays } from './failed-replays.ts';

const plan = planWith({ seed: 1 });
const failure = { checker: 'orders', shape: 'lost', because: 'An order is lost.' };
const sighting: Sighting = { plan, failure, symptom: symptomOf(failure), later: [], run: 'a', ...factsOf(plan, []) };
const bug = { name: 'bug', failure } as KnownBug;

test.each<[string, number, Partial<Sighting>]>([
  ['sentence and folder', 1, { failure: { ...failure, because: 'Other words.' }, run: 'b' }],
  ['kind', 2, { failure: { ...failure, shape: 'duplicate' } }],
  ['seed', 2, { plan: { ...plan, seed: 2 } }],
  ['faults', 2, { faults: ['a restart'] }],
  ['situations', 2, { situations: ['a snapshot'] }],
])('two replays that differ in their %s count as %i', (_, count, change) => {
  const replays = [sighting, { ...sighting, ...change }].map((one) => failedReplayOf(one, bug));
  expect(distinctReplays(replays)).toHaveLength(count);
});

test('the replays of 0.4.0 get their sites, and stay apart', () => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-replays-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const earlier = { checker: 'nodes', shape: 'node-failed' };
  const crashOf = (node: string) => ({
    target: 'raft',
    ...earlier,
    because: `Node ${node} failed at 1 s: full`,
    earlier,
    run: null,
  });
  writeFailedReplays(folder, ['n1', 'n2', 'n1'].map(crashOf));
  expect(distinctReplays(readFailedReplays(folder)).map(({ site }) => site?.error)).toEqual(['full', 'full']);
});
