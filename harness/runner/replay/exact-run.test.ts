import { expect, test } from 'vitest';
import { keepByRepeating } from '../../search/kept-runs.ts';
import type { TestResult } from '../result.ts';
import type { LiveOptions, RunOptions } from '../run-options.ts';
import { runAndCompare } from './exact-run.ts';

const callsOf = (hash: string) => ({ count: 5, hash });
const made = (hash: string, more: Partial<TestResult> = {}) =>
  ({
    valid: false,
    run: null,
    checkers: {},
    interrupted: false,
    plan: { env: 'sim' },
    calls: callsOf(hash),
    ...more,
  }) as TestResult;

const [A, B, PARTED] = [made('a'), made('b'), 'at 1 s, write had other data'];
const no = (difference: string) => ({ isExact: false, difference: expect.stringContaining(difference) });

test.each<[string, Partial<RunOptions>, readonly [TestResult, ...(TestResult | Error)[]], object]>([
  ['a valid run', {}, [made('a', { valid: true })], {}],
  ['a candidate of a search', { store: null }, [A], {}],
  ['an interrupted run', {}, [made('a', { interrupted: true })], {}],
  ['an interrupted replay', { signal: AbortSignal.abort() }, [A, new Error('aborted')], {}],
  ['the same calls', {}, [A, A], { isExact: true }],
  ['other calls', {}, [A, B], no(PARTED)],
  ['a replay that passes', {}, [A, made('a', { valid: true })], no('no violation')],
  ['a replay that throws', {}, [A, new Error('n1 did not start')], no('n1 did not start')],
  ['the calls of the first run', { firstCalls: callsOf('a') }, [A], { isExact: true }],
  ['two of three runs that agree', { firstCalls: callsOf('b') }, [A, A], no('different data')],
  ['the calls of its file', { storedCalls: callsOf('a') }, [A], { isExact: true }],
  ['a new build', { storedCalls: callsOf('b') }, [A, A], { isExact: true }],
  ['a new build that is exact', { storedCalls: { ...callsOf('b'), isExact: false } }, [A, A], { isExact: true }],
  ['a file that was not exact', { storedCalls: { ...callsOf('a'), isExact: false } }, [A], no('earlier replay')],
])('%s keeps its verdict, and takes only the runs that it needs', async (_, options, runs, expected) => {
  let count = 0;
  const run = async ({ onCalls }: LiveOptions): Promise<TestResult> => {
    const next = runs[count++] ?? new Error('one run too many');
    if (next instanceof Error) throw next;
    if (next.calls) onCalls?.({ ...next.calls, firstDifference: () => PARTED });
    return next;
  };
  const { valid, calls } = await runAndCompare(run, { store: 'store', ...options }, expect.unreachable);
  expect({ valid, calls, count }).toEqual({
    valid: runs[0].valid,
    calls: { ...callsOf('a'), ...expected },
    count: runs.length,
  });
});

test('a failure stays one if it passes when it is stored', async () => {
  const kept = await keepByRepeating(A, { store: null }, async () => made('b', { valid: true }));
  expect(kept).toMatchObject({ valid: false, calls: { hash: 'a', ...no('no violation') } });
});
