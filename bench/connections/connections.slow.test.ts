/** Keeps a mistake of the benchmark found, and its twin valid, in short runs with broken connections. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { firstFailure, tinyRun } from '../../harness/testing/search/event-faults.ts';
import { ROOT } from '../../harness/testing/tidy/source.ts';
import { PROGRAMS } from './rows.ts';

const optionsOf = (mode: string, nemesis: string) => ({
  nemesis,
  settings: { mode },
  timeLimitSeconds: 4,
  nemesisIntervalSeconds: 0.1,
  rate: 50,
  keyCount: 3,
  failFast: true,
});

test('a stream that resumes at its head gives a stale read, and one that resumes at its revision does not', async () => {
  const [target, nemesis] = [join(ROOT, PROGRAMS, 'mirror.yaml'), 'connection:reset+peers'];
  const run = await firstFailure(target, optionsOf('resumes-at-head', nemesis), 3);
  expect(run?.failure).toMatchObject({ checker: 'linearizable', shape: 'stale-read' });
  expect((await tinyRun(target, optionsOf('ok', nemesis))).result.valid).toBe(true);
});

test('a mirror that stays on a dropped connection does not recover, although the primary serves', async () => {
  const target = join(ROOT, PROGRAMS, 'mirror.yaml');
  const livenessOf = async (mode: string) => {
    const options = { ...optionsOf(mode, 'connection:drop+now+peers'), nemesisIntervalSeconds: 1, recoverySeconds: 8 };
    return (await tinyRun(target, options)).result.checkers.liveness;
  };
  expect(await livenessOf('never-reconnects')).toMatchObject({
    valid: false,
    finding: { nodes: ['n2', 'n3'] },
    because: expect.stringMatching(/still waits on a connection.*The most frequent error/),
  });
  expect(await livenessOf('ok')).toMatchObject({ valid: true });
});

test.each([
  ['1', ['the recovery of n2 and n3, which no client saw working (raise --concurrency to 3)']],
  ['3', []],
])('with %s clients, the summary names the mirrors that nobody asked', async (concurrency, clauses) => {
  const options = { ...optionsOf('ok', 'pause@0.3'), timeLimitSeconds: 1, concurrency };
  const { result } = await tinyRun(join(ROOT, PROGRAMS, 'mirror.yaml'), options);
  expect(result.tested?.notReached.filter((clause) => clause.includes('no client saw'))).toEqual(clauses);
});
