/**
 * A short run with one key, in which a deposed leader answers a read, for tests of reports. After a change of the target
 * another seed may be needed: a violation late in the run, by clients below 12, after a write that takes about 250 ms.
 */
import { openRun } from '../../histories/index.ts';
import type { Op, Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { nsToSeconds } from '../core/time.ts';
import type { PlanOptions } from '../plan/plan.ts';

export const STALE_READ = {
  bug: ['stale-leader-serves-reads'],
  seed: 243,
  keyCount: 1,
  nemesis: 'partition:primaries,clock:drift',
  nemesisIntervalSeconds: 0.7,
  nodes: 3,
  concurrency: '12',
  timeLimitSeconds: 5,
} as const satisfies Partial<PlanOptions>;

export const STALE_READ_HEADLINE = /Stale read: client (\d+) read (\d+) from key (\d+), but (\d+) had been written/;

interface Shown {
  readonly client: number;
  readonly value: number;
  /** The middle of the operation, in seconds of the run. */
  readonly middle: number;
}

/** Returns the read and the write that the headline of this run names. */
export function staleReadIn(run: string, headline: string): { readonly key: number; read: Shown; write: Shown } {
  const [, client, old, key, newer] = (STALE_READ_HEADLINE.exec(headline) ?? []).map(Number);
  const operations = operationsOf<RegisterOps>(openRun(run).history().history as readonly Op<RegisterOps>[]);
  const shown = (found: Operation<RegisterOps> | undefined, value = Number.NaN): Shown => {
    if (found === undefined) throw new Error(`the run has no operation for ${headline}`);
    return { client: Number(found.process), value, middle: nsToSeconds((found.callTime + found.returnTime) / 2) };
  };
  const write = operations.find(({ f, input }) => f === 'write' && 'value' in input && input.value === newer);
  const read = operations.find(
    (one) =>
      one.f === 'read' &&
      one.outcome === 'ok' &&
      one.process === client &&
      one.output.value === old &&
      one.callTime > (write?.returnTime ?? 0),
  );
  return { key: Number(key), read: shown(read, old), write: shown(write, newer) };
}
