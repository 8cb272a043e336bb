/** Searches an order of transactions on lists that is strictly serializable, for the checker that replays it. */
import type { Operation } from '../../histories/op.ts';
import type { ListAppendOps } from '../../histories/vocabularies.ts';
import type { Timeline } from '../linearizable/timeline.ts';
import { explainCycle } from './explanation.ts';
import { DEPENDENCIES, REALTIME } from './graph.ts';
import { inferFromLists } from './lists.ts';
import { addRealTime } from './real-time.ts';
import { COMMITTED, isAnswer, type MicroOp, type Transactions, UNKNOWN, Unjudgeable } from './transactions.ts';

type Txn = Operation<ListAppendOps>;

/** Transactions are identified by their positions. */
type Found =
  | { readonly kind: 'order'; readonly order: Int32Array }
  /** The history cannot be judged by its lists. */
  | { readonly kind: 'ambiguous'; readonly because: string }
  | { readonly kind: 'anomaly'; readonly because: string; readonly transactions: readonly number[] };

/** `operations` are in the order of their calls. */
export function strictOrderOfLists(operations: readonly Txn[], timeline: Timeline): Found {
  try {
    const txns = transactionsOf(operations, timeline);
    const inferred = inferFromLists(txns);
    const { graph, isCommitted, observations } = inferred;
    const [observation] = observations.first.values();
    if (observation !== undefined) return { kind: 'anomaly', ...observation };
    addRealTime(graph, txns, isCommitted);
    const relations = DEPENDENCIES | REALTIME;
    const order = graph.order(relations);
    if (order !== undefined) return { kind: 'order', order: order.filter((txn) => isCommitted[txn] === 1) };
    const cycle = graph.cycle({ relations, isSnapshot: false }) ?? [];
    return { kind: 'anomaly', ...explainCycle(cycle, inferred, txns) };
  } catch (error) {
    if (error instanceof Unjudgeable) return { kind: 'ambiguous', because: error.message };
    throw error;
  }
}

function transactionsOf(operations: readonly Txn[], { call, return: end, events }: Timeline): Transactions {
  const changed = operations.find((txn) => txn.outcome === 'ok' && !isAnswer(txn.input, txn.output));
  if (changed !== undefined) {
    throw new Unjudgeable(`The client has completed T${changed.id} with other operations than it was given.`);
  }
  return {
    kind: 'list',
    count: operations.length,
    ops: operations.map((txn): readonly MicroOp[] => (txn.outcome === 'ok' ? txn.output : txn.input)),
    outcomes: Uint8Array.from(operations, ({ outcome }) => (outcome === 'ok' ? COMMITTED : UNKNOWN)),
    ids: Int32Array.from(operations, ({ id }) => id),
    calls: call,
    returns: end,
    processes: Int32Array.from(operations, ({ process }) => process),
    ranks: Float64Array.from(events, (_, rank) => rank),
    firstOf: () => null,
  };
}
