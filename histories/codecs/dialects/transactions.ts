/**
 * Dialects for transactions and banks. A `:txn` has a vector of micro-operations. Elle writes lists with
 * `[:append key element]` and `[:r key elements]`, and registers with `[:w key value]` and `[:r key value]`; nil in a
 * completed read means that the key was unset. Knossos writes `[:read key value]` and `[:write key value]`; nil in a
 * read means that the result is unknown. If a history mixes `:r` and `:write`, `:r` is the read of Knossos.
 */

import { stringifyJson } from '../../../harness/core/json.ts';
import { isEdnText, type Key, type TxnValue } from '../../vocabularies.ts';
import { type Edn, type RawEvent, toJson, toNumber } from '../edn.ts';
import { type Dialect, DialectMismatch, excerptOfEdn, key, readOfNil, wholeNumber } from './dialect.ts';

interface TransactionNames {
  /** Maps the function name in the file to the name in the vocabulary. */
  readonly names: ReadonlyMap<Edn, string>;
  readonly expected: string;
  readonly hasLists: boolean;
}

const lists: TransactionNames = {
  names: new Map([
    ['r', 'r'],
    ['append', 'append'],
  ]),
  expected: '[:r key elements] or [:append key element]',
  hasLists: true,
};

const elleRegisters: TransactionNames = {
  names: new Map([
    ['r', 'r'],
    ['w', 'w'],
  ]),
  expected: '[:r key value] or [:w key value]',
  hasLists: false,
};

const knossosRegisters: TransactionNames = {
  names: new Map([
    ['r', 'read'],
    ['read', 'read'],
    ['w', 'write'],
    ['write', 'write'],
  ]),
  expected: '[:read key value] or [:write key value]',
  hasLists: false,
};

export function transactionDialect(events: readonly RawEvent[]): Dialect {
  const names = namesIn(events);
  const microOps = (value: Edn) => {
    if (Array.isArray(value)) return value.map((op: Edn) => microOp(op, names));
    throw new DialectMismatch(`a vector of ${names.expected}, got ${excerptOfEdn(value)}`);
  };
  return {
    fs: ['txn'],
    input: ({ value }) => microOps(value),
    ok: ({ value }) => ({ type: 'ok', value: microOps(value) }),
  };
}

function namesIn(events: readonly RawEvent[]): TransactionNames {
  const used = new Set<Edn>();
  let readsLists = false;
  for (const { f, value } of events) {
    if (f !== 'txn' || !Array.isArray(value)) continue;
    for (const op of value) {
      if (!Array.isArray(op)) continue;
      used.add(op[0]);
      readsLists ||= op[0] === 'r' && Array.isArray(op[2]);
    }
  }
  // Registers can contain vectors too, but only if the history writes them.
  if (used.has('append') || (readsLists && !used.has('w') && !used.has('write'))) return lists;
  return used.has('read') || used.has('write') ? knossosRegisters : elleRegisters;
}

function microOp(
  op: Edn,
  { names, expected, hasLists }: TransactionNames,
): [string, Key, TxnValue | null | TxnValue[]] {
  const [rawF, rawKey, rawValue = null] = Array.isArray(op) && isComplete(op) ? op : [];
  const f = names.get(rawF);
  const key = txnValue(rawKey);
  if (f !== undefined && key !== null) {
    if (!hasLists) {
      const value = txnValue(rawValue);
      if (value !== null || f !== 'write') return [f, key, value];
    } else if (f === 'append') {
      const element = txnValue(rawValue);
      if (element !== null) return [f, key, element];
    } else if (rawValue === null) {
      return [f, key, null];
    } else if (Array.isArray(rawValue)) {
      return [f, key, rawValue.map(listElement)];
    }
  }
  throw new DialectMismatch(`${expected}, got ${excerptOfEdn(op)}`);
}

/** Elle writes `[:r key]` for `[:r key nil]`. */
const isComplete = (op: readonly Edn[]): boolean =>
  op.length === 3 || (op.length === 2 && (op[0] === 'r' || op[0] === 'read'));

function listElement(value: Edn): TxnValue {
  const element = txnValue(value);
  if (element === null) throw new DialectMismatch('elements other than nil in a list, got nil');
  return element;
}

/**
 * Converts collections, and values that JSON does not have, to their EDN text; see TxnValue in
 * histories/vocabularies.ts.
 */
function txnValue(value: Edn): TxnValue | null {
  const plain = toNumber(value);
  if (plain === null || plain === undefined) return null;
  if (typeof plain === 'string' || (typeof plain === 'number' && Number.isFinite(plain))) return plain;
  if (typeof plain === 'bigint') return `${plain}N`;
  if (Array.isArray(plain)) return `[${plain.map(partText).join(' ')}]`;
  if (!(plain instanceof Map)) return stringifyJson(toJson(plain));
  // The order of the entries does not matter.
  const entries = Array.from(plain, ([name, of]) => `${partText(name)} ${partText(of)}`);
  return `{${entries.sort().join(', ')}}`;
}

/** Strings in a collection get quotes, so that `["a b"]`, `["a" "b"]`, `["1"]` and `[1]` all differ. */
function partText(value: Edn): string {
  if (typeof value === 'string') return isEdnText(value) ? value : JSON.stringify(value);
  return String(txnValue(value) ?? 'nil');
}

/** Whether a history has transfers, or else nothing but reads that return balances. */
export function isBank(events: readonly RawEvent[]): boolean {
  if (events.some(({ f }) => f === 'transfer')) return true;
  if (!events.every(({ f, process }) => f === 'read' || process === 'nemesis')) return false;
  const answers = events.filter(({ f, type, value }) => f === 'read' && type === 'ok' && value !== null);
  const hasBalances = ({ value }: RawEvent): boolean =>
    value instanceof Map && value.size > 1 && [...value].every((entry) => entry.every(Number.isSafeInteger));
  return answers.length > 0 && answers.every(hasBalances);
}

/**
 * Banks as Jepsen writes them: `:transfer` has `{:from 0, :to 1, :amount 5}`. `:read` completes with a map from
 * accounts to balances, or with a vector of balances (accounts are numbered from 0). A read of nil has an unknown
 * result.
 */
export const bankDialect: Dialect = {
  fs: ['transfer', 'read'],
  fields: new Set(['from', 'to', 'amount']),
  input({ f, value }) {
    if (f === 'read') return {};
    if (!(value instanceof Map))
      throw new DialectMismatch(`{:from account, :to account, :amount n}, got ${excerptOfEdn(value)}`);
    return {
      from: key(value.get('from')),
      to: key(value.get('to')),
      amount: wholeNumber(value.get('amount'), ':amount'),
    };
  },
  ok(event, input, guesses) {
    const { f, value } = event;
    if (f === 'transfer') return { type: 'ok', value: input };
    if (value === null || value === undefined) return readOfNil(event, { balances: [] }, guesses);
    return { type: 'ok', value: { balances: balances(value) } };
  },
};

function balances(value: Edn): [Key, number | null][] {
  if (value instanceof Map) return Array.from(value, ([account, balance]) => [key(account), balanceOf(balance)]);
  if (Array.isArray(value)) return value.map((balance, account) => [account, balanceOf(balance)]);
  throw new DialectMismatch(`a map from accounts to balances, got ${excerptOfEdn(value)}`);
}

const balanceOf = (balance: Edn): number | null =>
  toNumber(balance) === null ? null : wholeNumber(balance, 'the balance');
