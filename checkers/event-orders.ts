/** Lets a checker follow the rules of files if the times of a program's events go backwards. */
import { ORDERS_DISAGREE, ordersOf } from '../histories/codecs/event-order.ts';
import type { Op } from '../histories/op.ts';
import { unknown } from './unknown.ts';
import type { Verdict } from './verdict.ts';

/** Checkers take the order of the events for real time. If the times suggest another order, a verdict needs both. */
export function inEachOrder<A extends [history: readonly unknown[], ...rest: unknown[]]>(
  check: (...args: A) => Promise<Verdict>,
): (...args: A) => Promise<Verdict> {
  return async (...args) => {
    const inOrder = (events: readonly Op[]) => check(...(args.with(0, events) as A));
    const [first, second] = ordersOf(args[0] as readonly Op[]);
    const verdict = await inOrder(first);
    if (second === undefined || verdict.valid === 'unknown') return verdict;
    return (await inOrder(second)).valid === verdict.valid ? verdict : unknown(ORDERS_DISAGREE);
  };
}
