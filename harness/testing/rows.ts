/**
 * Shortens the slow suites for the gate of CI, which sets HARNESS_ROWS=few. Without that variable, everything runs. The gate
 * fails if no test of a suite is left.
 */
import type { RunnerTask, RunnerTestSuite, TestOptions } from 'vitest';
import { groupedBy } from '../core/lists.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** `table` is the place of the call. Vitest sends this to another process, so a pattern is text. */
    gate?: { readonly table: string; readonly rows: number | string };
  }
}

const IS_SHORT = process.env.HARNESS_ROWS === 'few';

/** The seed of this test run: 1, unless the full run has drawn another one. */
export const SEED = Number(process.env.HARNESS_SEED ?? 1);

/**
 * Options of a test with a table, also one of `describe.each` or of a loop. The gate runs this many rows, spread evenly from
 * the first one on, or the rows whose full names match.
 */
export function inGate(rows: number | RegExp): TestOptions {
  const table = String(new Error().stack?.split('\n')[2]);
  return IS_SHORT ? { meta: { gate: { table, rows: typeof rows === 'number' ? rows : rows.source } } } : {};
}

/** Options of a long test that the gate leaves to the full run. */
export const ONLY_IN_FULL_RUN: TestOptions = IS_SHORT ? { skip: true } : {};

/** A number of seeds or cases, and a smaller one for the gate. */
export const fewer = (count: number, countInGate: number): number => (IS_SHORT ? countInGate : count);

/** Applies `inGate` to a file before its first test. Rows that are skipped anyway do not count. */
export function skipOtherRows(file: Pick<RunnerTestSuite, 'tasks'>): void {
  const tests = file.tasks.flatMap(testsIn).filter(({ meta }) => meta.gate !== undefined);
  for (const table of groupedBy(tests, ({ meta }) => meta.gate?.table).values()) {
    const rows = table[0]?.meta.gate?.rows ?? 1;
    const isNamed = ({ fullTestName = '' }: RunnerTask): boolean => new RegExp(String(rows)).test(fullTestName);
    if (typeof rows === 'string' && !table.some(isNamed)) throw new RangeError(`no row matches inGate(/${rows}/)`);
    const running = table.filter(({ mode }) => mode === 'run');
    for (const [at, test] of running.entries()) {
      if (typeof rows === 'string' ? !isNamed(test) : (at * rows) % running.length >= rows) test.mode = 'skip';
    }
  }
}

const testsIn = (task: RunnerTask): RunnerTask[] => (task.type === 'suite' ? task.tasks.flatMap(testsIn) : [task]);
