/** What `liveness` says about a key of `lin-kv` that the end of a run could not read. */
import { expect, test } from 'vitest';
import { liveness } from '../../../checkers/liveness.ts';
import { type EventLine, historyFrom } from '../../../checkers/testing/operations.ts';
import { uncheckedKeys } from '../../../checkers/unserved-keys.ts';
import { linKv } from './lin-kv.ts';

const LEFT_OUT = 'a last read of 1 of 2 keys';
const REFUSAL = { ms: 1, error: 'error 11 (temporarily-unavailable)' };
const CRASH = { ms: 1, error: 'error 13 (crash)' };
const SILENCE = { ms: 1_000, error: 'no answer' };

/** A client reads key 0 after the healing. Then each of its reads of key 1 fails in the given way. */
function verdictAfter(failures: readonly (typeof REFUSAL)[]) {
  const unchecked = uncheckedKeys({
    reads: ['read {"key":1}'],
    writes: [],
    leftOut: [LEFT_OUT],
    late: [],
    overwritten: [],
  });
  const history = historyFrom([
    ...[0, 1].flatMap((key): EventLine[] => [
      [2 * key, 0, 'invoke', 'write', { key, value: 1 }],
      [2 * key + 1, 0, 'ok', 'write', { key, value: 1 }],
    ]),
    [5, 'nemesis', 'info', 'start-partition', { nemesis: 'partition', decision: {} }],
    [10, 'nemesis', 'info', 'heal-all', { phase: 'done' }],
    [11, 0, 'invoke', 'read', { key: 0 }],
    [12, 0, 'ok', 'read', { key: 0, value: 1 }],
    ...failures.flatMap(({ ms, error }, at): EventLine[] => [
      [2_000 * (at + 1), 0, 'invoke', 'read', { key: 1 }],
      [2_000 * (at + 1) + ms, 0, 'fail', 'read', { key: 1 }, error],
    ]),
    [8_000, 'nemesis', 'info', unchecked.f, unchecked.value],
    [8_000, 'nemesis', 'info', 'recovery-over', {}],
  ]);
  const plan = { nodes: 3, concurrency: 1, opTimeoutSeconds: 1, recoverySeconds: 4 };
  const checker = liveness({ ...plan, keysOf: linKv.finalKeys?.keysOf });
  return linKv.adjust?.(checker, Object(plan)).check(history, new AbortController().signal);
}

test.each([
  ['never answers', [SILENCE, SILENCE, SILENCE], 'Key 1 did not recover'],
  ['answers with another error', [CRASH, CRASH, CRASH], 'key 1'],
  ['refuses and then falls silent', [REFUSAL, REFUSAL, SILENCE], 'key 1'],
])('an unread key makes the run unknown if its node %s', async (_name, failures, words) => {
  expect(await verdictAfter(failures)).toMatchObject({ valid: 'unknown', because: expect.stringContaining(words) });
});

test.each([
  ['always refuses', [REFUSAL, REFUSAL, REFUSAL]],
  ['is silent and then refuses', [SILENCE, SILENCE, REFUSAL]],
])('an unread key is only listed if its node %s, as a follower may', async (_name, failures) => {
  expect(await verdictAfter(failures)).toMatchObject({
    valid: true,
    evidence: { unseen: [LEFT_OUT, 'write after the faults'] },
  });
});
