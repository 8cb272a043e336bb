/** Reads the transactions of a history into columns, because histories can have a million of them. */
import type { Json } from '../../harness/core/json.ts';
import type { Op } from '../../histories/op.ts';
import { ranksOf } from '../../histories/operations.ts';
import { isOpaque, OPAQUE, valueSharer } from '../../histories/values.ts';
import { type Key, LOST_ROW, type TxnValue, UNMATCHED_ROW } from '../../histories/vocabularies.ts';
import { outOfRange } from '../out-of-range.ts';

/**
 * `r` reads a key, and the others write. A list returns all its elements in order (`append`), a set in any order
 * (`add`), and a register one value (`w`). A row changes once (`change`), and a read returns its change or nothing.
 */
export type MicroOp = readonly [f: 'r' | 'append' | 'w' | 'add' | 'change', key: Key, value: unknown];

export type Kind = 'list' | 'register' | 'set' | 'row';

export const FAILED = 0;
export const UNKNOWN = 1;
export const COMMITTED = 2;

/** Transactions are identified by their positions in these columns, in the order of their invocations. */
export interface Transactions {
  readonly kind: Kind;
  readonly count: number;
  /** The micro-operations. Reads have values only if the transaction is known to have committed. */
  readonly ops: readonly (readonly MicroOp[])[];
  /** FAILED, UNKNOWN or COMMITTED. */
  readonly outcomes: Uint8Array;
  /** The indices of the invocations, by which reports name the transactions. */
  readonly ids: Int32Array;
  /** The positions of the events in the history. An unknown outcome has the return -1. */
  readonly calls: Int32Array;
  readonly returns: Int32Array;
  readonly processes: Int32Array;
  /** The rank of each event of the history in real time. See `ranksOf`. */
  readonly ranks: Float64Array;
  /** The value of a register before its first write. */
  firstOf(key: Key): TxnValue | null;
}

/** The history cannot be judged, because of the test and not because of the system. */
export class Unjudgeable extends Error {
  override readonly name = 'Unjudgeable';
}

const KINDS: { readonly [f: string]: Kind } = { append: 'list', w: 'register', add: 'set', change: 'row' };

/** Throws Unjudgeable if the history has other operations. */
export function transactionsOf(history: readonly Op[], first: Json = null): Transactions {
  const ops: (readonly MicroOp[])[] = [];
  const outcomes: number[] = [];
  const ids: number[] = [];
  const calls: number[] = [];
  const returns: number[] = [];
  const processes: number[] = [];
  const open = new Map<number, number | undefined>();
  const collections = new Collections();
  history.forEach(({ index, type, process, f, value }, position) => {
    if (process === 'nemesis') return;
    if (f !== 'txn') throw new Unjudgeable(`The history has the operation ${f}, which is no transaction.`);
    if (!Array.isArray(value)) throw new Unjudgeable('The value of a transaction must be a list of operations.');
    if (type === 'invoke') {
      open.set(process, ops.length);
      ops.push(collections.inWrites(value as unknown as readonly MicroOp[]));
      outcomes.push(UNKNOWN);
      ids.push(index);
      calls.push(position);
      returns.push(-1);
      processes.push(process);
      return;
    }
    const txn = open.get(process);
    if (txn === undefined) return;
    // A map that loses and gains entries all the time is built again and again.
    open.set(process, undefined);
    if (type === 'info') return;
    outcomes[txn] = type === 'ok' ? COMMITTED : FAILED;
    returns[txn] = position;
    if (type !== 'ok') return;
    const done = collections.inWrites(value as unknown as readonly MicroOp[]);
    if (!isAnswer(ops[txn] ?? [], done)) {
      throw new Unjudgeable(
        `The client has completed T${ids[txn]} with other operations than it was given. It must return the same list, with what the reads have found.`,
      );
    }
    ops[txn] = done;
  });
  const kind = kindOf(ops);
  return {
    kind,
    count: ops.length,
    ops: ops.map((own, txn) => (outcomes[txn] === COMMITTED ? collections.inReads(own, kind, ids[txn]) : own)),
    outcomes: Uint8Array.from(outcomes),
    ids: Int32Array.from(ids),
    calls: Int32Array.from(calls),
    returns: Int32Array.from(returns),
    processes: Int32Array.from(processes),
    ranks: ranksOf(history),
    firstOf: firstValues(first),
  };
}

const isCollection = (value: unknown): boolean => typeof value === 'object' && value !== null;

// What runs for each operation uses indices, because taking an array apart makes an iterator until V8 has compiled it.
const hasCollection = (op: MicroOp): boolean => isCollection(op[1]) || (op[0] !== 'r' && isCollection(op[2]));

/** Makes equal vectors and maps one object, because keys and values are compared with `===`. */
class Collections {
  readonly #share = valueSharer();
  #isEmpty = true;

  inWrites(ops: readonly MicroOp[]): readonly MicroOp[] {
    if (!ops.some(hasCollection)) return ops;
    return ops.map(([f, key, value]) => [f, this.#shared(key) as Key, f === 'r' ? value : this.#shared(value)]);
  }

  /** Call it after `inWrites` for the whole history. Throws Unjudgeable if the read of a list found something else. */
  inReads(ops: readonly MicroOp[], kind: Kind, id: number | undefined): readonly MicroOp[] {
    if (kind !== 'register' && ops.some(([f, , value]) => f === 'r' && !Array.isArray(value ?? []))) {
      throw new Unjudgeable(
        `The client has completed T${id} with a read that is no list. It must return all elements.`,
      );
    }
    if (this.#isEmpty) return ops;
    return ops.map(([f, key, value]) => {
      const isList = f === 'r' && kind !== 'register' && Array.isArray(value);
      return [f, key, isList ? value.map((element) => this.#shared(element)) : this.#shared(value)];
    });
  }

  #shared(value: unknown): unknown {
    if (!isCollection(value)) return value;
    if (isOpaque(value)) throw new Unjudgeable(`A transaction has ${OPAQUE}.`);
    this.#isEmpty = false;
    return this.#share(value as Json);
  }
}

/** The names in a JSON object are texts, but in the history the same key can be a number or a keyword. */
function firstValues(first: Json): Transactions['firstOf'] {
  if (typeof first !== 'object' || first === null) return () => first as TxnValue | null;
  const byName = new Map(Object.entries(first));
  return (key) => (byName.get(String(key)) ?? byName.get(String(key).replace(/^:/, '')) ?? null) as TxnValue | null;
}

/** Otherwise a write that is missing in the answer would make reads of it look invented. */
export function isAnswer(asked: readonly MicroOp[], done: readonly MicroOp[]): boolean {
  if (asked.length !== done.length) return false;
  for (let at = 0; at < asked.length; at++) {
    const op = asked[at] as MicroOp;
    const answer = done[at] as MicroOp;
    if (op[0] !== answer[0] || op[1] !== answer[1] || (op[0] !== 'r' && op[2] !== answer[2])) return false;
  }
  return true;
}

function kindOf(transactions: readonly (readonly MicroOp[])[]): Kind {
  let kind: Kind | undefined;
  let readsList: boolean | undefined;
  for (let txn = 0; txn < transactions.length; txn++) {
    const ops = transactions[txn] ?? outOfRange();
    for (let at = 0; at < ops.length; at++) {
      const { 0: f, 2: value } = ops[at] as MicroOp;
      if (f === 'r') {
        if (value !== null && value !== undefined) readsList ??= Array.isArray(value);
        continue;
      }
      const found = KINDS[f];
      if (found === undefined)
        throw new Unjudgeable(`Isolation levels of transactions with ${String(f)} are not judged.`);
      kind ??= found;
      if (kind !== found) throw new Unjudgeable(`The history has transactions on a ${kind} and on a ${found}.`);
    }
  }
  if (kind !== undefined || !readsList) return kind ?? 'register';
  return transactions.some((ops) => ops.some(isWrongRow)) ? 'row' : 'list';
}

const isWrongRow = ([, , value]: MicroOp): boolean =>
  Array.isArray(value) && (value[0] === LOST_ROW || value[0] === UNMATCHED_ROW);
