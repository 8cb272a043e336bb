/** Tests the verdicts, messages and limits of the consistency checker. */
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { Limits } from '../linearizable/limits.ts';
import { classics, litmus } from '../testing/consistency/litmus.ts';
import { expectNoNode } from '../testing/imports.ts';
import { executionOf } from './execution.ts';
import { consistency } from './index.ts';
import { judge, levelChecks } from './judge.ts';

const signal = new AbortController().signal;
const stale = litmus(classics['stale read']?.history ?? '');

test.each<[name: string, history: readonly Op<RegisterOps>[], because: string | RegExp, nothingToJudge: boolean]>([
  ['no read', litmus('0 w x 1, 1 w x 2'), 'No read completed: there is nothing to judge.', true],
  ['no operations', [], 'No read completed: there is nothing to judge.', true],
  ['events that cannot be paired', stale.slice(1), /^The history cannot be paired: .*never invoked/, false],
])('unknown: %s', async (_, history, because, nothingToJudge) => {
  expect(await consistency().check(history, signal)).toEqual({
    valid: 'unknown',
    because: expect.stringMatching(because),
    nothingToJudge,
  });
});

test('unknown: operations of another object', async () => {
  const history = litmus('0 r x -').map((op) => ({ ...op, f: 'enqueue' }) as unknown as Op<RegisterOps>);
  expect(await consistency().check(history, signal)).toMatchObject({
    valid: 'unknown',
    because: 'Operation 0 (enqueue) is not an operation of registers.',
  });
});

test.each([
  ['0 w x 5, 0 r x 5, 0 r x 99', false, 'none'],
  ['0 c x ->1, 1 r x -', 'unknown', 'none'],
  ['0 w x 1, 1 r x 1, 1 r x -', true, 'writes-follow-reads + monotonic-writes + read-your-writes'],
])('without a required level, some level has to hold: %s', async (history, valid, strongest) => {
  expect(await consistency().check(litmus(history), signal)).toMatchObject({ valid, evidence: { strongest } });
});

test('a violation of the required level is invalid, and names the levels that hold', async () => {
  const verdict = await consistency({ atLeast: 'monotonic-reads' }).check(litmus('0 w x 1, 1 r x 1, 1 r x -'), signal);
  expect(verdict).toMatchObject({
    valid: false,
    because:
      'Not monotonic-read consistent: read of null on key x by process 1 (operation 4) is older than write of 1 on key x by process 0 ' +
      '(operation 0), which process 1 had seen already: read of 1 on key x by process 1 (operation 2). The history is ' +
      'writes-follow-reads consistent, monotonic-write consistent and read-your-writes consistent.',
    witness: {
      level: 'monotonic-reads',
      pattern: 'NonMonotonicRead',
      operations: [{ text: 'write x 1' }, { text: 'read x -> 1' }, { text: 'read x -> null' }],
    },
  });
});

/** The patterns of the paper, each with a small history that contains it. */
test.each([
  ['causal', 'ThinAirRead', '0 w x 1, 1 r x 7'],
  ['causal', 'CyclicCO', classics['load buffering']?.history],
  ['causal', 'WriteCOInitRead', classics['message passing']?.history],
  ['causal', 'WriteCORead', classics['read goes back']?.history],
  ['causal-convergence', 'CyclicCF', classics['fork: two sessions see two writes in two orders']?.history],
  ['causal-memory', 'CyclicHB', classics['one session changes its mind']?.history],
  ['causal-memory', 'WriteHBInitRead', classics['convergent, with hindsight']?.history],
  ['sequential', 'CyclicOrder', classics['store buffering']?.history],
  ['sequential', 'CyclicOrder', classics['store buffering, not at first']?.history],
] as const)('%s is violated by %s', async (atLeast, pattern, history = '') => {
  expect(await consistency({ atLeast }).check(litmus(history), signal)).toMatchObject({ witness: { pattern } });
});

const cas: readonly (readonly [history: string, levels: { readonly [level: string]: boolean | 'unknown' }])[] = [
  // A linearizable history has all levels.
  ['0 w x 1, 1 c x 1>2, 0 r x 2', { linearizable: true, 'causal-memory': true }],
  // The reads and writes alone can violate a level, but they cannot prove that the history has it.
  [
    '0 c x ->1, 0 r x -',
    { linearizable: false, causal: false, 'read-your-writes': false, 'monotonic-writes': 'unknown' },
  ],
  ['0 c x ->1, 1 r x -', { linearizable: false, sequential: 'unknown', causal: 'unknown' }],
  ['0 c x ->1?, 1 r x 1, 1 r x -', { 'monotonic-reads': false, 'causal-memory': false }],
];
test.each(cas)('with compare-and-sets: %s', async (history, levels) => {
  expect(await consistency().check(litmus(history), signal)).toMatchObject({ evidence: { levels } });
});

/** There are too many combinations to try all. The most likely source, the last delete, contradicts the next read. */
test('finds the deletes that the reads saw among many possible ones', () => {
  const rounds = Array.from({ length: 40 }, (_, i) => `0 w x ${i + 1}, 0 w x -, 1 r x ${i + 1}, 1 r x -`).join(', ');
  const operations = operationsOf(litmus(`${rounds}, 3 r x -, 3 r x 40`));
  const answers = levelChecks(operations, executionOf(operations), new Limits({})).map(([name, ask]) => [
    name,
    ask().valid,
  ]);
  expect(Object.fromEntries(answers)).toMatchObject({ causal: true, 'causal-memory': true, 'monotonic-reads': true });
});

test('an aborted check is unknown', async () => {
  const verdict = await consistency({ atLeast: 'causal' }).check(stale, AbortSignal.abort());
  expect(verdict).toMatchObject({ valid: 'unknown', because: expect.stringContaining('the check was aborted') });
});

test('a level is unknown if the limit of steps is reached', async () => {
  const history = operationsOf(litmus('0 w x 1, 1 r x 1, 2 w x 2, 1 r x 2, 1 w y 1, 0 r y -'));
  const { answers } = await judge(history, { valid: 'unknown', because: 'not checked' }, new Limits({}), 0);
  expect(answers.sequential).toEqual({ valid: 'unknown', because: 'the limit of 0 steps was reached' });
  expect(answers['causal-memory']).toEqual(answers.sequential);
  expect(answers.causal).toEqual({ valid: true });
});

test('the decision imports no modules of Node', () => {
  const entries = ['judge', 'levels'].map((name) => new URL(`./${name}.ts`, import.meta.url));
  expect(expectNoNode(entries)).toBeGreaterThan(8);
});

test('the summary gives the reason beside the violated level, with both orders that contradict', async () => {
  // Read-your-writes holds, because the write of process 0 may be the later one. Only the first read rules that out.
  const verdict = await consistency().check(litmus('0 w x 1, 1 r x 1, 1 w x 2, 1 r x 2, 1 r x 1'), signal);
  expect(verdict.evidence?.says).toBe(
    'Not monotonic-read consistent: no order of the writes fits all of this: read of 2 on key x by process 1 (operation 6) ' +
      'must be newer than write of 1 on key x by process 0 (operation 0), which process 1 had seen already: read of 1 on ' +
      'key x by process 1 (operation 2); and read of 1 on key x by process 1 (operation 8) must be newer than write of 2 on ' +
      'key x by process 1 (operation 4), which process 1 had seen already: read of 2 on key x by process 1 (operation 6). ' +
      'The history is writes-follow-reads consistent, monotonic-write consistent and read-your-writes consistent.',
  );
});

test('a cycle on one key cites the operations on another key that force it', async () => {
  const history = litmus(
    '0 w y 6, 1 r y 6, 1 w x 4, 1 w y 7, 1 r x 4, 0 w x 5, 0 r y 6, 0 r x 5, 1 w y 8, 1 r x 4, 0 r y 8, 0 r x 5',
  );
  const verdict = await consistency({ atLeast: 'sequential' }).check(history, signal);
  expect(verdict).toMatchObject({ valid: false, because: expect.stringMatching(/The proof also needs .* on key y/) });
});
