/** What the controls without breakpoints do to a failure. The table decides how each of them ends. */
import { expect, test } from 'vitest';
import { invalid } from '../../../checkers/violation.ts';
import type { RunToReview } from '../one-run.ts';
import type { TestResult } from '../result.ts';
import type { LiveOptions } from '../run-options.ts';
import { checkedBy, ofHarness } from '../verdict/checklist.ts';
import { confirmedWithoutBreakpoints } from './breakpoints.ts';

/** `first` is the first run again. The others make other calls. */
type End = 'first' | 'same failure' | 'other failure' | 'valid';

const judgedAs = (end: End) =>
  checkedBy(
    ofHarness({
      orders:
        end === 'valid' ? { valid: true } : invalid(end === 'other failure' ? 'lost-element' : 'stale-read', 'Wrong.'),
    }),
  );

test.each<[string, quick: End, replay: End, thorough: End, withBytes: End, outcome: RegExp]>([
  ['the quick control fails', 'same failure', 'first', 'valid', 'first', /^invalid$/],
  ['the thorough control fails', 'other failure', 'first', 'same failure', 'first', /^invalid$/],
  ['the quick control fails in another way', 'other failure', 'first', 'valid', 'first', /in another way without them/],
  [
    'the thorough control fails in another way',
    'valid',
    'first',
    'other failure',
    'first',
    /in another way without them/,
  ],
  ['only the changed bytes make the failure', 'valid', 'first', 'valid', 'first', /^again with traps: none$/],
  ['the program does not repeat', 'valid', 'valid', 'valid', 'first', /does not repeat its runs/],
  ['the control is not faithful', 'valid', 'first', 'valid', 'valid', /could not repeat its stalls/],
])('%s', async (hash, quick, replay, thorough, withBytes, outcome) => {
  const ends = [quick, replay, thorough, withBytes];
  const calls = { count: 1, hash, traps: {} };
  const first = { judged: judgedAs('first'), calls } as unknown as RunToReview;
  const reviewed = await confirmedWithoutBreakpoints(first, { store: null } as LiveOptions, async ({ onCalls }) => {
    const end = ends.shift() ?? expect.unreachable();
    const made = { ...calls, hash: end === 'first' ? hash : end };
    onCalls?.(made as Parameters<NonNullable<typeof onCalls>>[0]);
    return { ...judgedAs(end), calls: made } as unknown as TestResult;
  });
  if ('discarded' in reviewed) return expect(`again with traps: ${reviewed.discarded.traps}`).toMatch(outcome);
  const { valid, checkers } = reviewed.judged;
  expect(valid === 'unknown' ? Object(checkers.simulation).because : valid || 'invalid').toMatch(outcome);
});
