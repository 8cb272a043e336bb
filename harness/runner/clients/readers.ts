/**
 * The clients that only read under load (`--readers`). Other clients soon wait for a write that a deposed leader cannot
 * commit, or leave it. A reader goes on asking it, and so sees its stale answers.
 */
import type { Invocation } from '../../../histories/op.ts';
import { type Generator, withRest } from '../../generators/generator.ts';
import type { Test } from '../../plan/test.ts';

/** The readers are the first threads, so they are spread over the nodes. At least one client is left to write. */
export const readersOf = ({ readerShare = 0, concurrency }: Test['plan']): number =>
  Math.min(Math.round(readerShare * concurrency), concurrency - 1);

/** The same load, but a reader reads the key of an operation that would change it. That operation is left to the others. */
export function withReaders(load: Generator<Invocation>, test: Pick<Test, 'plan' | 'workload'>): Generator<Invocation> {
  const readers = readersOf(test.plan);
  const { independent, readsOf } = test.workload;
  if (readers === 0 || independent === undefined || readsOf === undefined) return load;
  const guard = (inner: Generator<Invocation>): Generator<Invocation> => ({
    op(context) {
      const next = inner.op(context);
      if (next === null) return null;
      const { scheduled } = next;
      const isOfReader = scheduled !== 'pending' && Number(scheduled.thread) < readers;
      if (!isOfReader || independent.reads.includes(scheduled.op.f)) return withRest(next, guard(next.rest));
      const [read] = readsOf(scheduled.op);
      if (read === undefined) return withRest(next, guard(next.rest));
      return { scheduled: { ...scheduled, op: read }, rest: guard(inner) };
    },
    update: (context, event) => guard(inner.update(context, event)),
  });
  return guard(load);
}
