/**
 * Models of transactions. `listAppend` is the model of Elle's list-append tests: transactions append to lists and read
 * them as a whole. `rwRegister` and `multiRegister` are registers that transactions read and write, and `bank` is
 * Jepsen's bank. The operations of one transaction run in order, so a read sees the writes before it in its own
 * transaction.
 */
import type { Operation } from '../../histories/op.ts';
import {
  type BankOps,
  isEdnText,
  type Key,
  type ListAppendOps,
  type ListMicroOp,
  type RegisterMicroOp,
  type TxnRegisterOps,
  type TxnValue,
} from '../../histories/vocabularies.ts';
import { exactSum } from './counter.ts';
import type { Model, Replayer } from './model.ts';
import { Path } from './states/path.ts';
import { describeElements, scalarText, tag } from './texts.ts';

export interface Lists {
  /** The empty list of the trie that all keys share. */
  readonly empty: Path;
  /** Lists that are not empty. */
  readonly byKey: ReadonlyMap<Key, Path>;
}

const listMicroOps = (operation: Operation<ListAppendOps>): readonly ListMicroOp[] =>
  operation.outcome === 'ok' ? operation.output : operation.input;

export const listAppend: Model<ListAppendOps, Lists> = {
  name: 'list-append',
  summary: "Transactions that append to lists and read them, as in Elle's list-append; all lists empty at first.",
  fs: ['txn'],
  init: () => ({ empty: Path.empty(), byKey: new Map() }),
  step(state, operation) {
    const completed = operation.outcome === 'ok';
    let changed: Map<Key, Path> | undefined;
    for (const [f, key, value] of listMicroOps(operation)) {
      const list = (changed ?? state.byKey).get(key) ?? state.empty;
      if (f === 'append') {
        changed ??= new Map(state.byKey);
        changed.set(key, list.push(value));
      } else if (
        completed &&
        !(list.length === (value?.length ?? 0) && (value === null || list.like(value) === list))
      ) {
        return [];
      }
    }
    return [changed === undefined ? state : { empty: state.empty, byKey: changed }];
  },
  key: ({ byKey }) =>
    Array.from(byKey, ([key, list]) => `${tag(key)} ${list.id}`)
      .sort()
      .join(),
  operationClass(operation) {
    const completed = operation.outcome === 'ok';
    let text = '';
    for (const [f, key, value] of listMicroOps(operation)) {
      if (f === 'append') text += `+${tag(key)} ${tag(value)} `;
      else if (completed) text += `r${tag(key)} [${(value ?? []).map(tag).join(' ')}] `;
    }
    return text;
  },
  readonly: ({ input }) => input.every(([f]) => f === 'r'),
  replayer() {
    const lists = new Map<Key, TxnValue[]>();
    return {
      apply(operation) {
        const completed = operation.outcome === 'ok';
        for (const [f, key, value] of listMicroOps(operation)) {
          const list = lists.get(key);
          if (f === 'append') {
            if (list === undefined) lists.set(key, [value]);
            else list.push(value);
          } else if (completed && !isEqual(list ?? [], value ?? [])) {
            return false;
          }
        }
        return true;
      },
    };
  },
  describe: describeTransaction,
  describeState({ byKey }) {
    const texts = Array.from(byKey, ([key, list]) => `${txnValueText(key)}=${describeElements(list.toArray())}`);
    return texts.length === 0 ? 'all lists empty' : texts.sort().join(' ');
  },
};

function isEqual(a: readonly TxnValue[], b: readonly TxnValue[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * The value of a register: null means unset, and undefined means unknown. In Elle's rw-register tests all registers
 * begin unset, and a read of nil saw an unset register. In Knossos' multi-register tests a read of nil saw an unknown
 * value, and the history does not contain the initial values. So unless they are given, a register begins with the
 * value that is read first.
 */
type MaybeKnown = TxnValue | null | undefined;
type Initial = (key: Key) => MaybeKnown;
/** The registers that were written, or whose initial value has been read. */
export type Registers = ReadonlyMap<Key, TxnValue | null>;

export const multiRegister = registers({
  name: 'multi-register',
  summary:
    "Transactions that read and write registers, as in Knossos' multi-register; any initial values are possible.",
  initial: () => undefined,
});

export const rwRegister = registers({
  name: 'rw-register',
  summary: "Transactions that read and write registers, as in Elle's rw-register; all registers unset at first.",
  initial: () => null,
});

function registers(options: {
  readonly name: string;
  readonly summary: string;
  readonly initial: Initial;
}): Model<TxnRegisterOps, Registers> {
  const { name, summary, initial } = options;
  return {
    name,
    summary,
    fs: ['txn'],
    init: () => new Map(),
    step(state, operation) {
      let changed: Map<Key, TxnValue | null> | undefined;
      const isLegal = apply(operation, {
        get: (key) => (changed ?? state).get(key),
        set(key, value) {
          changed ??= new Map(state);
          changed.set(key, value);
        },
        initial,
      });
      return isLegal ? [changed ?? state] : [];
    },
    key: (state) =>
      Array.from(state)
        // A register with its initial value is the same as one that was never written.
        .flatMap(([key, value]) => (value === initial(key) ? [] : `${tag(key)} ${tag(value)}`))
        .sort()
        .join(),
    operationClass(operation) {
      let text = '';
      for (const [f, key, value] of registerMicroOps(operation)) {
        if (f === 'w' || f === 'write') text += `w${tag(key)} ${tag(value)} `;
        else if (isObserved(operation, f, value)) text += `r${tag(key)} ${tag(value)} `;
      }
      return text;
    },
    // If the initial value is unknown, the first read determines it, and so changes the state.
    readonly: (operation) =>
      registerMicroOps(operation).every(
        ([f, key, value]) =>
          f !== 'w' && f !== 'write' && (initial(key) !== undefined || !isObserved(operation, f, value)),
      ),
    replayer(): Replayer<TxnRegisterOps> {
      const values = new Map<Key, TxnValue | null>();
      const memory = {
        get: (key: Key) => values.get(key),
        set: (key: Key, value: TxnValue | null) => void values.set(key, value),
        initial,
      };
      return { apply: (operation) => apply(operation, memory) };
    },
    describe: describeTransaction,
    describeState(state) {
      const texts = Array.from(state, ([key, value]) => `${txnValueText(key)}=${txnValueText(value)}`);
      return texts.length === 0 ? 'the first values of all registers' : texts.sort().join(' ');
    },
  };
}

/** Applies the micro-operations of a transaction in order. Returns false if a read is illegal. */
function apply(
  operation: Operation<TxnRegisterOps>,
  memory: { get(key: Key): MaybeKnown; set(key: Key, value: TxnValue | null): void; readonly initial: Initial },
): boolean {
  for (const [f, key, value] of registerMicroOps(operation)) {
    if (f === 'w' || f === 'write') {
      memory.set(key, value);
      continue;
    }
    if (!isObserved(operation, f, value)) continue;
    const known = memory.get(key);
    const current = known === undefined ? memory.initial(key) : known;
    if (current === undefined) memory.set(key, value);
    else if (current !== value) return false;
  }
  return true;
}

const registerMicroOps = (operation: Operation<TxnRegisterOps>): readonly RegisterMicroOp[] =>
  operation.outcome === 'ok' ? operation.output : operation.input;

const isObserved = ({ outcome }: Operation<TxnRegisterOps>, f: string, value: TxnValue | null): boolean =>
  outcome === 'ok' && (f === 'r' || value !== null);

/**
 * The name of a transaction: T and the index of its invocation in the history, as in the table of a verdict.
 * Transactions before the history have no index.
 */
export const txnName = ({ id }: { readonly id: number }): string => (id < 0 ? 'the first state' : `T${id}`);

export const txnValueText = (value: TxnValue | null): string => {
  if (value === null) return 'nil';
  return typeof value === 'string' && isEdnText(value) ? value : scalarText(value);
};

type Micro = readonly [f: string, key: TxnValue, value: TxnValue | null | readonly TxnValue[]];

export function describeTransaction(
  operation: {
    readonly id: number;
    readonly outcome: 'ok' | 'info';
    readonly input: readonly Micro[];
    readonly output?: readonly Micro[];
  },
  listText?: (list: readonly TxnValue[], key: TxnValue) => string,
): string {
  const isOpen = operation.outcome === 'info';
  const texts = (operation.output ?? operation.input).map(([f, key, value]) => {
    const name = `${wordOf(f)} ${txnValueText(key)}`;
    if (f !== 'r' && f !== 'read') return `${name} ${txnValueText(value as TxnValue | null)}`;
    if (isOpen || (f === 'read' && value === null)) return `${name} -> ?`;
    if (!Array.isArray(value)) return `${name} -> ${txnValueText(value as TxnValue | null)}`;
    return `${name} -> ${typeof listText === 'function' ? listText(value, key) : describeElements(value)}`;
  });
  return `txn ${txnName(operation)}: ${texts.join(', ')}`;
}

const words: { readonly [f: string]: string } = { r: 'read', w: 'write' };
const wordOf = (f: string): string => words[f] ?? f;

/**
 * The balances of the known accounts. Jepsen's histories do not contain the initial balances. Unless they are given,
 * the first read determines them: from then on every balance must follow from the transfers, and no total can change.
 */
export type Accounts = ReadonlyMap<Key, number>;

export const bank = bankOf('bank', () => undefined);

function bankOf(name: string, initial: (account: Key) => number | undefined): Model<BankOps, Accounts> {
  const balanceOf = (accounts: Accounts, account: Key): number | undefined => accounts.get(account) ?? initial(account);
  return {
    name,
    summary:
      "Accounts with transfers and reads of all balances, as in Jepsen's bank; any initial balances are possible.",
    fs: ['transfer', 'read'],
    init: () => new Map(),
    step(state, operation) {
      if (operation.f === 'transfer') {
        const { from, to, amount } = operation.input;
        const next = new Map(state);
        for (const [account, change] of [
          [from, -amount],
          [to, amount],
        ] as const) {
          const balance = balanceOf(next, account);
          if (balance !== undefined) next.set(account, exactSum(balance, change));
        }
        return [next];
      }
      if (operation.outcome === 'info') return [state];
      let next: Map<Key, number> | undefined;
      for (const [account, balance] of operation.output.balances) {
        const known = balanceOf(state, account);
        if (balance === null || (known !== undefined && known !== balance)) return [];
        if (known !== undefined) continue;
        next ??= new Map(state);
        next.set(account, balance);
      }
      return [next ?? state];
    },
    key: (state) =>
      Array.from(state, ([account, balance]) => `${tag(account)} ${balance}`)
        .sort()
        .join(),
    operationClass(operation) {
      if (operation.f === 'transfer') {
        const { from, to, amount } = operation.input;
        return `${tag(from)} ${tag(to)} ${amount}`;
      }
      return operation.outcome === 'info'
        ? '?'
        : operation.output.balances.map((pair) => pair.map(tag).join('=')).join(' ');
    },
    describe(operation) {
      if (operation.f === 'transfer') {
        const { from, to, amount } = operation.input;
        const text = `transfer ${amount} from ${txnValueText(from)} to ${txnValueText(to)}`;
        return operation.outcome === 'info' ? `${text} -> ?` : text;
      }
      if (operation.outcome === 'info') return 'read -> ?';
      return `read T${operation.id} -> ${balancesText(operation.output.balances)}`;
    },
    describeState: (state) => (state.size === 0 ? 'balances that nobody has read yet' : balancesText([...state])),
  };
}

const balancesText = (balances: Iterable<readonly [Key, number | null]>): string =>
  Array.from(balances, ([account, balance]) => `${txnValueText(account)}=${balance ?? 'nil'}`).join(' ');
