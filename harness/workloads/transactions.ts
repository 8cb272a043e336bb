/**
 * Workloads of transactions, whose isolation level is judged (`--level`). Clients of a target support the operation
 * `txn`: a list of micro-operations that take effect together.
 */

import { durability } from '../../checkers/contents/durability.ts';
import { stepsOf } from '../../checkers/contents/transaction-writes.ts';
import { isolation } from '../../checkers/isolation/index.ts';
import { implies, type LevelName } from '../../checkers/isolation/levels.ts';
import { lossesOfTransactions } from '../../checkers/losses/sightings.ts';
import type { Invocation, Vocabulary } from '../../histories/op.ts';
import type {
  Key,
  ListAppendOps,
  ListMicroOp,
  RegisterMicroOp,
  RowOps,
  TransactionOps,
  TxnRegisterOps,
} from '../../histories/vocabularies.ts';
import type { Random } from '../core/random.ts';
import { unfold } from '../generators/basic.ts';
import type { Generator } from '../generators/generator.ts';
import type { FinalKeys } from './final-keys.ts';
import { kindOfTransaction, lastTransactions } from './last-transactions.ts';
import { readingsOfTransactions } from './readings.ts';
import { type JudgingOptions, type Workload, type WorkloadOptions, wholeNumber } from './workload.ts';

/** Lists are read as a whole, so long ones would be slow. */
const MOST_WRITES_PER_KEY = 100;

const readOf = (key: Key): Invocation => ({ f: 'txn', value: [['r', key, null]] });
const readsOf = (txn: Invocation): readonly Invocation[] => stepsOf(txn).map(([, key]) => readOf(key));

/** Each transaction has one step, so that it has no conflict. Reads are left only if `lastTransactions` ran out of time. */
export const keysOfTransactions = (write: string): FinalKeys => ({
  keysOf(txn) {
    const steps = stepsOf(txn);
    const written = steps.filter(([f]) => f !== 'r').map(([, key]) => key);
    return written.length > 0 ? { write: written } : { read: steps.map(([, key]) => key) };
  },
  read: readOf,
  write: (key, { value }) => ({ f: 'txn', value: [[write, key, value]] }),
});

export interface ListAppendOptions {
  /** Default: `list-append`. */
  readonly name?: string;
  /** The largest number of operations in a transaction. Default: 4. */
  readonly mostOperations?: number;
  /** The isolation level that transactions must have, unless `--level` names another one. Default: strict-serializable. */
  readonly level?: LevelName;
}

/** Transactions that append to lists and read them. Each read shows the order of all appends, so no anomaly is hidden. */
export function listAppend(options: ListAppendOptions = {}): Workload<ListAppendOps> {
  const { name = 'list-append', level } = options;
  const most = wholeNumber('workloads.listAppend: mostOperations', options.mostOperations ?? 4, 1);
  return transactions<ListAppendOps>({
    name,
    summary: 'Transactions append to lists and read them: they must have the isolation level of --level.',
    level,
    txn: ({ keys, random, value }) =>
      Array.from({ length: random.between(1, most) }, (): ListMicroOp => {
        const key = random.pick(keys);
        return random.float() < 0.5 ? ['r', key, null] : ['append', key, value()];
      }),
  });
}

export const txnRegister: Workload<TxnRegisterOps> = transactions<TxnRegisterOps>({
  name: 'txn-register',
  write: 'w',
  summary: 'Transactions write registers and read them: they must have the isolation level of --level.',
  txn: ({ keys, random, value }) =>
    Array.from({ length: random.between(1, 4) }, (): RegisterMicroOp => {
      const key = random.pick(keys);
      return random.float() < 0.5 ? ['r', key, null] : ['w', key, value()];
    }),
});

export const writeSkew: Workload<ListAppendOps> = transactions<ListAppendOps>({
  name: 'write-skew',
  summary: 'Transactions read two lists and append to one of them, which shows write skew within a few transactions.',
  txn({ keys, random, value }) {
    const [first, second] = pairOf(keys, random);
    return [
      ['r', first, null],
      ['r', second, null],
      ['append', random.pick([first, second]), value()],
    ];
  },
});

export const longFork: Workload<ListAppendOps> = transactions<ListAppendOps>({
  name: 'long-fork',
  summary: 'Transactions write one key, or read two: all readers must see the writes in the same order.',
  txn({ keys, random, value }) {
    const [first, second] = random.shuffle([...pairOf(keys, random)]) as [number, number];
    if (random.float() < 0.4) return [['append', first, value()]];
    return [
      ['r', first, null],
      ['r', second, null],
    ];
  },
});

export const predicate: Workload<RowOps> = transactions<RowOps>({
  name: 'predicate',
  write: 'add',
  summary: 'Transactions read rows by a condition and add such rows, which shows phantoms.',
  txn({ keys, random, value }) {
    const [first, second] = random.shuffle([...pairOf(keys, random)]) as [number, number];
    if (random.float() < 0.3) return [['r', first, null]];
    return [
      ['r', first, null],
      ['add', second, value()],
    ];
  },
});

interface Draw {
  /** The keys in use. */
  readonly keys: readonly number[];
  readonly random: Random;
  /** A value that no other operation writes. */
  value(): number;
}

interface TransactionWorkload {
  readonly name: string;
  readonly summary: string;
  readonly level?: LevelName | undefined;
  /** The name of the micro-operation that writes. Default: append. */
  readonly write?: string;
  txn(draw: Draw): TransactionOps['txn']['input'];
}

function transactions<V extends Vocabulary>({
  name,
  summary,
  level,
  write = 'append',
  txn,
}: TransactionWorkload): Workload<V> {
  const workload: Workload<TransactionOps> = {
    name,
    summary,
    hasLevels: true,
    inputs: ({ z, name: key }) => ({
      txn: z.array(z.union([z.tuple([z.literal('r'), key, z.null()]), z.tuple([z.literal(write), key, key])])),
    }),
    readsOf,
    finalKeys: keysOfTransactions(write),
    readings: readingsOfTransactions,
    losses: lossesOfTransactions,
    generator: (options) => onRotatingKeys(options, txn),
    kindOf: kindOfTransaction,
    readsAllAtEnd: true,
    finalGenerator: lastTransactions,
    checkers: ({ level: chosen = level, bounds, recoverySeconds = 0 }: JudgingOptions) => [
      isolation(chosen, { timeLimitMs: bounds.timeLimitMs }),
      durability({ recoverySeconds, findsInvented: chosen !== undefined && !implies(chosen, 'read-committed') }),
    ],
  };
  // Each one uses only some of the operations.
  return workload as unknown as Workload<V>;
}

interface KeysInUse {
  /** The number of writes to each key in use. */
  readonly writes: ReadonlyMap<number, number>;
  readonly nextKey: number;
  readonly nextValue: number;
}

/** Replaces a key after some writes by the next number, so that lists stay short. */
function onRotatingKeys(
  { keyCount, opsPerKey }: WorkloadOptions,
  txn: TransactionWorkload['txn'],
): Generator<Invocation<TransactionOps>> {
  const most = Math.min(opsPerKey, MOST_WRITES_PER_KEY);
  const count = Math.max(2, keyCount);
  const first: KeysInUse = {
    writes: new Map(Array.from({ length: count }, (_, key) => [key, 0])),
    nextKey: count,
    nextValue: 1,
  };
  return unfold<KeysInUse, Invocation<TransactionOps>>(first, {
    next(state, { random }) {
      let { nextKey, nextValue } = state;
      const value = txn({ keys: [...state.writes.keys()], random, value: () => nextValue++ });
      const writes = new Map(state.writes);
      for (const [f, key] of value) {
        if (f === 'r') continue;
        const made = (writes.get(Number(key)) ?? 0) + 1;
        if (made < most) writes.set(Number(key), made);
        else if (writes.delete(Number(key))) writes.set(nextKey++, 0);
      }
      return { op: { f: 'txn', value }, state: { writes, nextKey, nextValue } };
    },
  });
}

/** Neighbours, so that few transactions are needed until two of them use the same pair. */
function pairOf(keys: readonly number[], random: Random): readonly [number, number] {
  const sorted = keys.toSorted((a, b) => a - b);
  const at = 2 * random.int(Math.floor(sorted.length / 2));
  return [sorted[at] as number, sorted[at + 1] as number];
}
