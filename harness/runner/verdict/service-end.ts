/**
 * Finds the faults at which the service of a cluster ended for good. The last fault of a run may come much later, or be
 * only one of several. It does not decide whether the cluster has recovered.
 */
import { healedAt } from '../../../checkers/nemesis.ts';
import type { Op } from '../../../histories/op.ts';

interface Timed {
  readonly decidedNs: number;
  readonly toNs: number;
}

/** More would push all else off the screen. */
const MAX_FAULTS = 3;

/** The faults that were in force when the service ended, or else the last ones before that. */
export function faultsAtServiceEnd<F extends Timed>(history: readonly Op[], faults: readonly F[]): readonly F[] {
  const endNs = history.at(-1)?.time ?? 0;
  const { fromNs, toNs } = firstUnserved(history) ?? { fromNs: endNs, toNs: endNs };
  const begun = faults.filter(({ decidedNs }) => decidedNs <= toNs);
  const active = begun.filter((fault) => fault.toNs >= fromNs);
  if (active.length > 0) return active.slice(0, MAX_FAULTS);
  return begun.filter((fault) => fault.toNs >= (begun.at(-1)?.decidedNs ?? 0)).slice(-MAX_FAULTS);
}

/** The first operation after the last success of its kind, among the kinds that only fail after the healing. */
function firstUnserved(history: readonly Op[]): { readonly fromNs: number; readonly toNs: number } | undefined {
  const healed = healedAt(history) ?? history.length;
  const invokedNs = new Map<Op['process'], number>();
  const kinds = new Map<
    string,
    { readonly success: number; first?: { fromNs: number; toNs: number }; last?: number }
  >();
  for (const [at, { process, type, f, time }] of history.entries()) {
    if (process === 'nemesis') continue;
    const kind = kinds.get(f);
    if (type === 'invoke') invokedNs.set(process, time);
    else if (type === 'ok') kinds.set(f, { success: at });
    else if (kind !== undefined) {
      kind.first ??= { fromNs: invokedNs.get(process) ?? time, toNs: time };
      kind.last = at;
    }
  }
  const unserved = [...kinds.values()].filter(({ success, last = 0 }) => success < healed && last > healed);
  return unserved.flatMap(({ first }) => first ?? []).sort((a, b) => a.toNs - b.toNs)[0];
}
