/** Tells in words why the transactions of a cycle fit into no order. */

import type { DependencyStep } from '../../histories/finding.ts';
import type { Key } from '../../histories/vocabularies.ts';
import { outOfRange } from '../out-of-range.ts';
import { ANY_RW, ANY_WW, PROCESS, REALTIME, SEEN_BEFORE, type Step, WR } from './graph.ts';
import type { Inferred } from './inferred.ts';
import type { Transactions } from './transactions.ts';
import { listed, nameOf, readText, valueText } from './words.ts';

export type Relation = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

export interface CycleText {
  readonly because: string;
  /** The transactions of the cycle, and those that show the dependencies between them. */
  readonly transactions: readonly number[];
  /** The keys of the dependencies. Undefined if one of them rests on other keys, too. */
  readonly keys?: readonly Key[] | undefined;
  /** Transactions are named by the indices of their invocations. `because` follows "from must come before to". */
  readonly steps: readonly {
    readonly from: number;
    readonly to: number;
    readonly relation: Relation;
    readonly because: string;
  }[];
}

function relationOf({ relation }: Step): Relation {
  if ((relation & ANY_RW) !== 0) return 'rw';
  if (relation === PROCESS) return 'process';
  if (relation === REALTIME) return 'realtime';
  return relation === WR ? 'wr' : 'ww';
}

/** The transactions without which a dependency is not certain: its first one, and readers that show it. */
export const transactionsOfStep = ({ from, shownBy }: Step, { seenBy }: Inferred): readonly number[] =>
  [from, shownBy, seenBy.get(from) ?? -1].filter((txn) => txn !== -1);

export function explainCycle(cycle: readonly Step[], inferred: Inferred, txns: Transactions): CycleText {
  const reasons = cycle.map((step) => ({
    from: nameOf(txns, step.from),
    to: nameOf(txns, step.to),
    because: reasonOf(step, inferred, txns),
  }));
  return {
    because: lateText(cycle, inferred, txns) ?? mixedText(cycle, inferred, txns) ?? contradictionOf(reasons).join(' '),
    transactions: [...new Set(cycle.flatMap((step) => transactionsOfStep(step, inferred)))],
    keys: cycle.some(({ relation }) => relation === SEEN_BEFORE)
      ? undefined
      : cycle.flatMap(({ relation, write }) =>
          relation === PROCESS || relation === REALTIME ? [] : inferred.writes.keyIn(write),
        ),
    steps: cycle.map((step, at) => ({
      from: txns.ids[step.from] ?? -1,
      to: txns.ids[step.to] ?? -1,
      relation: relationOf(step),
      because: reasons[at]?.because ?? '',
    })),
  };
}

/** Each reason begins with the transaction with which the previous one ends. */
export function contradictionOf(steps: readonly Omit<DependencyStep, 'relation'>[]): readonly [string, ...string[]] {
  const sentences = steps.map(({ from, to, because }) => `${from} must come before ${to}, because ${because}.`);
  return [`${listed(steps.map(({ from }) => from))} fit into no order.`, ...sentences];
}

/** Two transactions wrote the same two keys, and a third one saw one key from each. */
function mixedText(cycle: readonly Step[], { writes }: Inferred, txns: Transactions): string | undefined {
  const [one = outOfRange(), other = outOfRange()] = cycle.toSorted((a, b) => a.to - b.to);
  if (cycle.length !== 2 || cycle.some(({ relation }) => relation !== SEEN_BEFORE) || one.shownBy !== other.shownBy)
    return undefined;
  const [first, second] = [nameOf(txns, one.to), nameOf(txns, other.to)];
  const keys = `${writes.keyText(one.write)} and ${writes.keyText(other.write)}`;
  return `${first} and ${second} both wrote ${keys}, but ${nameOf(txns, one.shownBy)} read one as ${first} left it and the other as ${second} did.`;
}

/** Most violations have two transactions, of which one had returned before the other was called. */
function lateText(cycle: readonly Step[], inferred: Inferred, txns: Transactions): string | undefined {
  const data = cycle.find(({ relation }) => relation !== REALTIME);
  if (cycle.length !== 2 || data === undefined || cycle.every(({ relation }) => relation !== REALTIME))
    return undefined;
  const [first, second] = [nameOf(txns, data.from), nameOf(txns, data.to)];
  if ((data.relation & ANY_RW) === 0) {
    return `${reasonOf(data, inferred, txns)}, although ${first} was called only after ${second} had returned.`;
  }
  const { writes } = inferred;
  const found = foundText(txns, inferred, data);
  const write = `${second}'s ${VERBS[txns.kind][0]} of ${valueText(writes.values[data.write] ?? null)}`;
  const read = `${first} read ${writes.keyText(data.write)}`;
  return found === ''
    ? `${read} without ${write}, which had returned before.`
    : `${read}${found} although ${write} to it had returned before.`;
}

export const VERBS = {
  list: ['append', 'appended'],
  register: ['write', 'wrote'],
  set: ['row', 'added'],
  row: ['change', 'changed'],
} as const;

/** Why the first transaction of a dependency comes before the second, as a clause after "because". */
export function reasonOf(step: Step, inferred: Inferred, txns: Transactions): string {
  const { from, to, relation, write, shownBy } = step;
  const { writes } = inferred;
  const [first, second] = [nameOf(txns, from), nameOf(txns, to)];
  if (relation === PROCESS) return `the same client ran ${first} before ${second}`;
  if (relation === REALTIME) return `${first} had returned before ${second} was called`;
  const [noun, verb] = VERBS[txns.kind];
  if (relation === WR) return `${second} read ${first}'s ${noun} of ${writes.text(write)}`;
  const value = valueText(writes.values[write] ?? null);
  const key = writes.keyText(write);
  if (relation === SEEN_BEFORE) {
    return `both wrote ${key}, and ${nameOf(txns, shownBy)} read ${second}'s ${value} in it although it saw a write of ${first}`;
  }
  if ((relation & ANY_WW) !== 0) {
    if (txns.kind === 'register' && !step.isSupposed) {
      return `${second} wrote ${writes.text(write)} after it had read ${first}'s write to that key`;
    }
    if (txns.kind === 'list' && shownBy !== -1 && !hasRead(txns, inferred, step)) {
      return `${nameOf(txns, shownBy)} read ${key} with an append of ${first}, but without ${second}'s append of ${value}`;
    }
    const shown = shownBy === -1 ? '' : `, as ${nameOf(txns, shownBy)} shows`;
    return `${second} ${verb} ${writes.text(write)} after ${first} had changed it${shown}`;
  }
  const found = foundText(txns, inferred, step);
  return `${first} read ${key}${found === '' ? '' : `${found},`} without ${second}'s ${noun} of ${value}`;
}

/** An append that no read contains counts as later than all that were read. It may as well be lost. */
function hasRead({ ops }: Transactions, { writes }: Inferred, { shownBy, write }: Step): boolean {
  const key = writes.keys[writes.keyNumberOf(write)];
  return (ops[shownBy] ?? outOfRange()).some(
    ([f, name, list]) => f === 'r' && name === key && Array.isArray(list) && list.includes(writes.values[write]),
  );
}

/** ` as [1 2]` for the read that has missed the write of an rw edge, unless the list is long. */
function foundText({ kind, ops }: Transactions, { writes }: Inferred, { from, write }: Step): string {
  if (kind === 'row') return '';
  const key = writes.keys[writes.keyNumberOf(write)];
  const hasMissed = (value: unknown): boolean =>
    kind === 'register' || !Array.isArray(value) || !value.includes(writes.values[write]);
  const found = ops[from]?.find(([f, name, value]) => f === 'r' && name === key && hasMissed(value))?.[2];
  return Array.isArray(found) && found.length > MOST_SHOWN ? '' : ` as ${readText(found)}`;
}

const MOST_SHOWN = 6;
