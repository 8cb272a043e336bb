/**
 * The set workload: clients add elements and sometimes read the whole set. At the end, every client adds one more
 * element, and then reads the set until nothing is missing, or the time for recovery is over.
 */

import type { Checker } from '../../checkers/checker.ts';
import { setElements } from '../../checkers/contents/set.ts';
import { linearizable as linearizableAs } from '../../checkers/linearizable/index.ts';
import { lossesOfSets } from '../../checkers/losses/sightings.ts';
import { gSet } from '../../checkers/models/sets.ts';
import type { Invocation, Op } from '../../histories/op.ts';
import type { Element, GrowOnlySetOps } from '../../histories/vocabularies.ts';
import { msToNs, secondsToNs } from '../core/time.ts';
import { react, unfold } from '../generators/basic.ts';
import { phases, sequence } from '../generators/composition.ts';
import type { Generator } from '../generators/generator.ts';
import { clients, eachThread } from '../generators/threads.ts';
import { sleep } from '../generators/timing.ts';
import { finalValue, follow, REREAD_DELAY_MS, RETRY_DELAY_MS, retryUntilOk } from './ending.ts';
import { readingsOfSet } from './readings.ts';
import { seconds, share, type Workload } from './workload.ts';

export interface SetOptions {
  /** Default: `set`. */
  readonly name?: string;
  /** The share of reads during the load. A read returns the whole set, so many reads are expensive. Default: 0.02. */
  readonly reads?: number;
  /** The time in seconds between the last add and the first of the last reads. Default: 1. */
  readonly quietSeconds?: number;
  /** Whether every read must see all elements that were added before it, not only the last reads. Default: false. */
  readonly linearizable?: boolean;
}

/** Adds to one set. At the end, a read must return every element whose add succeeded, and no unknown element. */
export function set(options: SetOptions = {}): Workload<GrowOnlySetOps> {
  const { name = 'set', linearizable = false } = options;
  const reads = share('workloads.set: reads', options.reads ?? 0.02);
  const quietSeconds = seconds('workloads.set: quietSeconds', options.quietSeconds ?? 1);
  return {
    name,
    summary: 'Clients add elements to one set: at the end none may be missing, and none may be unknown.',
    ...(linearizable ? { model: gSet.name } : {}),
    answerFields: { read: ['elements'] },
    independent: { reads: ['read'] },
    readings: readingsOfSet,
    losses: lossesOfSets,
    generator: () =>
      unfold<number, Invocation<GrowOnlySetOps>>(1, {
        next(element, { random }) {
          if (random.float() < reads) return { op: readAll, state: element };
          return { op: { f: 'add', value: { element } }, state: element + 1 };
        },
      }),
    quietSeconds,
    finalGenerator: ({ history = [], lasting = history }) =>
      clients(
        phases(
          eachThread(retryUntilOk(finalAdds)),
          sequence(sleep(secondsToNs(quietSeconds)), eachThread(readUntilComplete(lasting))),
        ),
      ),
    checkers({ bounds }): readonly Checker<GrowOnlySetOps>[] {
      return [setElements, ...(linearizable ? [linearizableAs(gSet, bounds)] : [])];
    },
  };
}

/** Reads until an answer has all elements that were acknowledged or seen. The state is the time of the next read. */
function readUntilComplete(history: readonly Op[]): Generator<Invocation<GrowOnlySetOps>> {
  const expected = new Set<Element>();
  const catchUp = follow<GrowOnlySetOps>(history, (op) => {
    if (op.type !== 'ok') return;
    for (const element of op.f === 'add' ? [op.value.element] : op.value.elements) expected.add(element);
  });
  return react<GrowOnlySetOps, number | 'complete'>(0, {
    next: (state) => (state === 'complete' ? null : { op: readAll, state, at: state }),
    update(state, event) {
      if (event.type === 'invoke' || event.f !== 'read') return state;
      if (event.type !== 'ok') return event.time + msToNs(RETRY_DELAY_MS);
      catchUp();
      // `expected` includes the elements of this answer.
      return new Set(event.output.elements).size >= expected.size ? 'complete' : event.time + msToNs(REREAD_DELAY_MS);
    },
  });
}

const finalAdds = unfold<number, Invocation<GrowOnlySetOps>>(0, {
  next: (attempt, _context, thread) => ({
    op: { f: 'add', value: { element: finalValue(thread, attempt) } },
    state: attempt + 1,
  }),
});
const readAll: Invocation<GrowOnlySetOps> = { f: 'read', value: {} };
