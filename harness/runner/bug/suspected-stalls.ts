/** Orders the stalls of a run by how likely each one has caused a violation. It only guesses, and shrinking tests the guess. */
import type { Fault } from '../../../histories/faults.ts';
import type { Finding } from '../../../histories/finding.ts';
import { lastingStallIn } from '../../../nemesis/stalls/stall.ts';

/** One of the operations that prove the violation. */
interface Witness {
  readonly fromNs: number;
  readonly toNs?: number | undefined;
  readonly isCulprit: boolean;
}

export const witnessOf = (finding: Finding | undefined) =>
  (finding?.operations ?? []).map(({ id, fromNs, toNs, role }) => ({
    id,
    fromNs,
    toNs,
    isCulprit: role === 'culprit',
  }));

/**
 * A race needs an operation that overtakes the stalled thread. So the stalls during these operations come first, and then the
 * others from the last one backwards. Example: a stalled read fills a cache after a write has overtaken it. The stale answer
 * comes many stalls later, so the stall during that write counts more than one during the answer.
 */
export function suspectedStalls<One extends Fault>(faults: readonly One[], witness: readonly Witness[]): One[] {
  const missed = witness.findLast(({ isCulprit }) => !isCulprit);
  const scoreOf = ({ decidedNs, toNs: endNs }: Fault): number => {
    const during = witness.filter(({ fromNs, toNs = fromNs }) => fromNs <= endNs && toNs >= decidedNs);
    return 2 * during.length + Number(during.some((one) => one === missed));
  };
  return faults
    .filter(({ event }) => lastingStallIn(event))
    .reverse()
    .sort((a, b) => scoreOf(b) - scoreOf(a));
}
