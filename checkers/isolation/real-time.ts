/** The dependencies that follow from real time, and from the order in which each client ran its transactions. */
import { intAt, outOfRange } from '../out-of-range.ts';
import { type DependencyGraph, nameOfCycle, PROCESS, REALTIME, type Step } from './graph.ts';
import { COMMITTED, type Transactions } from './transactions.ts';

/**
 * A transaction that had returned before another one was called comes before it. A chain of hubs replaces the edges
 * between all such pairs: each hub follows the transactions that returned before it.
 */
export function addRealTime(graph: DependencyGraph, txns: Transactions, isCommitted: Uint8Array): void {
  const returned = Array.from({ length: txns.count }, (_, txn) => txn).filter(
    (txn) => txns.outcomes[txn] === COMMITTED,
  );
  const rankOf = (event: number): number => txns.ranks[event] ?? outOfRange();
  const endOf = (txn: number): number => rankOf(intAt(txns.returns, txn));
  returned.sort((a, b) => endOf(a) - endOf(b));
  let next = 0;
  let hub = -1;
  for (let txn = 0; txn < txns.count; txn++) {
    if (isCommitted[txn] !== 1) continue;
    const call = rankOf(intAt(txns.calls, txn));
    const isBefore = (): boolean => next < returned.length && endOf(returned[next] as number) < call;
    if (isBefore()) {
      const later = graph.hub();
      if (hub !== -1) graph.add(hub, later, REALTIME);
      hub = later;
      while (isBefore()) graph.add(returned[next++] as number, hub, REALTIME);
    }
    if (hub !== -1) graph.add(hub, txn, REALTIME);
  }
}

/** Each transaction comes after the one before it in its session. Nothing comes after an unknown outcome. */
export function addSessions(graph: DependencyGraph, txns: Transactions, isCommitted: Uint8Array): void {
  const last = new Map<number, number>();
  for (let txn = 0; txn < txns.count; txn++) {
    if (isCommitted[txn] !== 1) continue;
    const process = intAt(txns.processes, txn);
    const before = last.get(process);
    if (before !== undefined) graph.add(before, txn, PROCESS);
    if (txns.outcomes[txn] === COMMITTED) last.set(process, txn);
  }
}

/**
 * Leaves out the transactions that a cycle needs only to pass the time. The graph joins only neighbours in a session, and
 * a chain of hubs looks long, so its shortest cycle may have some. The name of the cycle stays.
 */
export function withoutDetours(cycle: readonly Step[], txns: Transactions): readonly Step[] {
  const name = nameOfCycle(cycle);
  const relation = name.endsWith('-realtime') ? REALTIME : name.endsWith('-process') ? PROCESS : undefined;
  if (relation === undefined || cycle.length > MAX_SHORTENED) return cycle;
  const rankOf = (events: Int32Array, txn: number): number => txns.ranks[intAt(events, txn)] ?? outOfRange();
  const isBefore = (from: number, to: number): boolean =>
    txns.outcomes[from] === COMMITTED &&
    (relation === REALTIME
      ? rankOf(txns.returns, from) < rankOf(txns.calls, to)
      : from < to && txns.processes[from] === txns.processes[to]);
  for (let skipped = cycle.length - 1; skipped > 1; skipped--) {
    for (const [at, { from }] of cycle.entries()) {
      const rest = [...cycle.slice(at), ...cycle.slice(0, at)].slice(skipped);
      const to = (rest[0] ?? outOfRange()).from;
      const shorter = [{ from, to, relation, write: -1, shownBy: -1, isSupposed: false }, ...rest];
      if (isBefore(from, to) && nameOfCycle(shorter) === name) return withoutDetours(shorter, txns);
    }
  }
  return cycle;
}

/** The work grows with the third power of the length. */
const MAX_SHORTENED = 50;
