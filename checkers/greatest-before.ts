/**
 * Finds the operation with the greatest token, offset or value among those that precede another one. It agrees with
 * `precedes`: in the simulation a process often calls again at the instant of its return, so times alone are not enough.
 */
import { countWhile } from '../harness/core/lists.ts';
import type { Operation } from '../histories/op.ts';

type Span = Pick<Operation, 'id' | 'process' | 'call' | 'return'>;

/** Returns a function that answers in logarithmic time. Of equal scores, the operation that returned first counts. */
export function greatestBefore<T>(
  completed: readonly T[],
  spanOf: (one: T) => Span,
  scoreOf: (one: T) => number,
): (span: Span) => T | undefined {
  const greater = (one: T | undefined, other: T | undefined): T | undefined =>
    one === undefined || (other !== undefined && scoreOf(other) > scoreOf(one)) ? other : one;
  const all: Step<T>[] = [];
  const byProcess = new Map<number, Step<T>[]>();
  const spans = completed.map((one) => ({ one, span: spanOf(one) }));
  for (const { one, span } of spans.sort((a, b) => a.span.return - b.span.return || a.span.id - b.span.id)) {
    const own = byProcess.getOrInsert(span.process, []);
    all.push({ at: span.return, greatest: greater(all.at(-1)?.greatest, one) });
    own.push({ at: span.id, greatest: greater(own.at(-1)?.greatest, one) });
  }
  return ({ id, process, call }) => greater(greatestBelow(all, call), greatestBelow(byProcess.get(process) ?? [], id));
}

/** The greatest operation up to a return, or up to an id. */
interface Step<T> {
  readonly at: number;
  readonly greatest: T | undefined;
}

const greatestBelow = <T>(steps: readonly Step<T>[], limit: number): T | undefined =>
  steps[countWhile(steps, ({ at }) => at < limit) - 1]?.greatest;
