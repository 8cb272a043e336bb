/**
 * The four session guarantees (Terry, Demers, Petersen, Spreitzer, Theimer, Welch: Session Guarantees for Weakly
 * Consistent Replicated Data, 1994). A guarantee says which writes a session must have seen when it reads a key.
 * Clients do not see in which order a store puts the writes of a key. So a session violates a guarantee if no order of
 * the writes explains its reads:
 *
 * for each session s and key k there is an order < of the writes of k, with w1 < w2 if one session wrote w1 and then
 * w2, such that for each read r of k in s that returned w, and each write w' of k that s must have seen by then, w' = w
 * or w' < w. If r returned the initial value, there is no such w'.
 *
 * These orders are the edges of a graph for each session, and a cycle in it is a violation. Causal memory and causal
 * convergence imply all four guarantees. Plain causal consistency (CC) implies only read-your-writes, because a session
 * may see two independent writes first in one order and then in the other.
 */
import { intAt, outOfRange } from '../out-of-range.ts';
import { type Execution, INITIAL, OPEN, type Sources } from './execution.ts';
import { describeEvent, describeEvents, type Finding } from './findings.ts';
import { Graph, SESSION } from './graph.ts';

export type Guarantee = keyof typeof rules;

export function guaranteeViolation(execution: Execution, sources: Sources, guarantee: Guarantee): Finding | undefined {
  const rule: Rule = rules[guarantee];
  const base = rule.base?.(execution, sources) ?? [];
  const isBaseForward = base.every(isForward);
  for (const members of execution.sessions) {
    const orders = ordersOf(execution, sources, members, rule);
    if (!Array.isArray(orders)) return orders;
    // Events are numbered in the order of their calls. If all orders agree with it, there is no cycle.
    if (isBaseForward && orders.every(isForward)) continue;
    const found = cycleIn(execution, sources, base, orders, rule);
    if (found) return found;
  }
  return undefined;
}

const isForward = ({ from, to }: Order): boolean => from < to;

/** The orders that follow from the reads of one session, or a read that returned the initial value too late. */
function ordersOf(execution: Execution, sources: Sources, members: Int32Array, rule: Rule): Order[] | Finding {
  const required = new LatestWrites(execution);
  const addRequired = rule.requirements(execution, sources, required);
  const orders: Order[] = [];
  for (const event of members) {
    addRequired(event);
    const source = sources[event] ?? outOfRange();
    if (source === OPEN) continue;
    for (const { write, via } of required.of(intAt(execution.key, event))) {
      if (source === INITIAL) return violationOf(execution, sources, rule, { write, via }, event);
      if (write !== source) orders.push({ from: write, to: source, read: event, via });
    }
  }
  return orders;
}

function cycleIn(
  execution: Execution,
  sources: Sources,
  base: readonly Order[],
  own: readonly Order[],
  rule: Rule,
): Finding | undefined {
  const graph = new Graph(execution.size);
  for (const writers of execution.writers) {
    for (const { writes } of writers) {
      for (let i = 1; i < writes.length; i++) graph.add(intAt(writes, i - 1), intAt(writes, i), SESSION);
    }
  }
  const orders = [...own, ...base];
  orders.forEach(({ from, to }, number) => {
    graph.add(from, to, number);
  });
  const sorted = graph.sorted(orders.map(({ to }) => to));
  if (!('cycle' in sorted)) return undefined;
  const steps = sorted.cycle.flatMap(({ from, to }) => [from, to]);
  const involved = sorted.cycle.flatMap(({ why }) => orders[why] ?? []);
  const shown = involved.flatMap((order) =>
    evidenceFor(execution, sources, rule, { write: order.from, via: order.via }, order.read),
  );
  const events = [...steps, ...shown];
  const last = sorted.cycle
    .flatMap(({ why }) => own[why] ?? [])
    .reduce<Order | undefined>((latest, one) => (latest && latest.read > one.read ? latest : one), undefined);
  if (last) {
    const found = violationOf(execution, sources, rule, { write: last.from, via: last.via }, last.read);
    const because = involved.length > 1 ? conflictText(execution, rule, involved, own) : found.because;
    return { ...found, because, events: [...events, ...found.events] };
  }
  const because = `These writes have no order, because each one must come after another one of them that its session had read or written before: ${describeEvents(execution, steps)}.`;
  return { pattern: rule.pattern, because, events };
}

const MAX_TOLD_ORDERS = 3;

/** No single read of such a cycle is too old: each one demands an order of two writes, and together they contradict. */
function conflictText(execution: Execution, rule: Rule, cycle: readonly Order[], own: readonly Order[]): string {
  const told = cycle.toSorted((a, b) => a.read - b.read).slice(-MAX_TOLD_ORDERS);
  const texts = told.map((order) => {
    const { from, to, read, via } = order;
    const earlier = describeEvent(execution, from);
    if (!own.includes(order))
      return `${describeEvent(execution, to)} must be newer than ${earlier}, which its process had read before`;
    const process = execution.operations[intAt(execution.operation, read)]?.process;
    const why = rule.explain(`process ${process}`, describeEvent(execution, via)).replace(/^although/, 'because');
    return `${describeEvent(execution, read)} must be newer than ${earlier}, ${why}`;
  });
  const rest = cycle.length > told.length ? `; and ${cycle.length - told.length} more` : '';
  return `no order of the writes fits all of this: ${texts.join('; and ')}${rest}.`;
}

function violationOf(
  execution: Execution,
  sources: Sources,
  rule: Rule,
  required: RequiredWrite,
  read: number,
): Finding {
  const process = execution.operations[intAt(execution.operation, read)]?.process;
  const because =
    `${describeEvent(execution, read)} is older than ${describeEvent(execution, required.write)}, ` +
    `${rule.explain(`process ${process}`, describeEvent(execution, required.via))}.`;
  return { pattern: rule.pattern, because, events: evidenceFor(execution, sources, rule, required, read) };
}

/** All events that prove what the session must have seen, and what it read. */
function evidenceFor(
  execution: Execution,
  sources: Sources,
  rule: Rule,
  required: RequiredWrite,
  read: number,
): number[] {
  const events = [required.write, required.via, read, ...(rule.furtherEvents?.(execution, sources, required) ?? [])];
  return [...events, ...events.map((event) => sources[event] ?? outOfRange())].filter((event) => event >= 0);
}

/** A write that the session must have seen, and the event that requires this. */
interface RequiredWrite {
  readonly write: number;
  readonly via: number;
}

/** A write that must come before another one, because of a read. */
interface Order {
  readonly from: number;
  readonly to: number;
  readonly read: number;
  /** The event that requires the session to have seen `from`. */
  readonly via: number;
}

interface Rule {
  readonly pattern: string;
  /** Ends the sentence "this read is older than that write, ...". `via` describes the event that requires the write. */
  explain(process: string, via: string): string;
  /** Gets the events of one session in order, and adds the writes that the session must have seen. */
  requirements(execution: Execution, sources: Sources, required: LatestWrites): (event: number) => void;
  /** Further events that prove that a session must have seen a write. */
  furtherEvents?(execution: Execution, sources: Sources, required: RequiredWrite): readonly number[];
  /** Orders that hold for all sessions. */
  base?(execution: Execution, sources: Sources): readonly Order[];
}

const rules = {
  /** Each read sees the earlier writes of its session: w before r in s. */
  'read-your-writes': {
    pattern: 'LostOwnWrite',
    explain: (process) => `which ${process} itself had written before`,
    requirements: ({ isWrite }, _sources, required) => {
      return (event) => {
        if (isWrite[event] === 1) required.add(event, event);
      };
    },
  },
  /** Each read sees what the session read earlier: r' returned w, r' before r in s. */
  'monotonic-reads': {
    pattern: 'NonMonotonicRead',
    explain: (process, via) => `which ${process} had seen already: ${via}`,
    requirements: (_execution, sources, required) => (event) => {
      const source = sources[event] ?? outOfRange();
      if (source >= 0) required.add(source, event);
    },
  },
  /**
   * A session that has seen a write has seen the earlier writes of its writer: r' returned w2, w1 before w2 in its
   * session.
   */
  'monotonic-writes': {
    pattern: 'WriteOutOfOrder',
    explain: (process, via) => `although ${process} had seen a later write of the same session: ${via}`,
    requirements: (execution, sources, required) => {
      const { isWrite } = execution;
      return visitWritersPast(execution, sources, (earlier, via) => {
        if (isWrite[earlier] === 1) required.add(earlier, via);
      });
    },
  },
  /**
   * A session that has seen a write has seen everything that its writer had read before: r' returned w2, r1 before w2
   * in its session, r1 returned w1. If both are of one key, w1 < w2 for all sessions.
   */
  'writes-follow-reads': {
    pattern: 'WriteBeforeItsCause',
    explain: (process, via) => `although ${process} had seen a write whose writer had read that before: ${via}`,
    requirements: (execution, sources, required) =>
      visitWritersPast(execution, sources, (earlier, via) => {
        const source = sources[earlier] ?? outOfRange();
        if (source >= 0) required.add(source, via);
      }),
    furtherEvents({ session, sessions }, sources, { write, via }) {
      const writer = session[sources[via] ?? outOfRange()];
      const earlier = writer === undefined ? undefined : sessions[writer]?.find((event) => sources[event] === write);
      return earlier === undefined ? [] : [earlier];
    },
    base: readBeforeWritten,
  },
} as const satisfies { readonly [name: string]: Rule };

/** A set of writes. Of the writes of one session to one key it keeps only the last one, because they are in order. */
class LatestWrites {
  readonly #execution: Execution;
  readonly #keys = new Map<number, Map<number, RequiredWrite>>();

  constructor(execution: Execution) {
    this.#execution = execution;
  }

  add(write: number, via: number): void {
    const { key, session, place } = this.#execution;
    const [of, writer] = [intAt(key, write), intAt(session, write)];
    const bySession = this.#keys.getOrInsert(of, new Map());
    const known = bySession.get(writer);
    if (known === undefined || intAt(place, known.write) < intAt(place, write)) bySession.set(writer, { write, via });
  }

  of(key: number): Iterable<RequiredWrite> {
    return this.#keys.get(key)?.values() ?? [];
  }

  forget(key: number): void {
    this.#keys.delete(key);
  }
}

/** For each write that the session has read, visits the earlier events of its writer, each once. */
function visitWritersPast(
  { session, place, sessions }: Execution,
  sources: Sources,
  visit: (earlier: number, via: number) => void,
): (event: number) => void {
  const done = new Map<number, number>();
  return (event) => {
    const source = sources[event] ?? outOfRange();
    if (source < 0) return;
    const writer = intAt(session, source);
    const until = intAt(place, source);
    const members = sessions[writer] ?? [];
    for (let at = done.get(writer) ?? 0; at < until; at++) visit(members[at] ?? outOfRange(), event);
    done.set(writer, Math.max(done.get(writer) ?? 0, until));
  };
}

/** If a session read a key and then wrote it, the write that it read comes before its own write. */
function readBeforeWritten(execution: Execution, sources: Sources): readonly Order[] {
  const orders: Order[] = [];
  for (const members of execution.sessions) {
    const read = new LatestWrites(execution);
    for (const event of members) {
      const source = sources[event] ?? outOfRange();
      if (source >= 0) read.add(source, event);
      if (execution.isWrite[event] === 0) continue;
      const key = intAt(execution.key, event);
      for (const { write, via } of read.of(key)) {
        if (write !== event) orders.push({ from: write, to: event, read: via, via });
      }
      // The next write of the session comes after this one, so it needs no further order.
      read.forget(key);
    }
  }
  return orders;
}
