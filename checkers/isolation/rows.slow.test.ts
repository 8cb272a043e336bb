/**
 * Histories of Elle's workload closed-predicate get the right levels. The reference replays the transactions on a table,
 * in every order.
 */
import { expect, test } from 'vitest';
import { UserError } from '../../harness/core/errors.ts';
import { type Random, randomOf } from '../../harness/core/random.ts';
import { SEED } from '../../harness/testing/seed.ts';
import { decodeHistory } from '../../histories/codecs/index.ts';
import { checkTransactions } from './check.ts';
import type { LevelName } from './levels.ts';

const INIT =
  '{:process 0, :type :invoke, :f :init, :value {1 0, 2 0}}\n{:process 0, :type :ok, :f :init, :value {1 0, 2 0}}';

/** Concurrent transactions, one for each text. */
const concurrent = (...answers: readonly string[]): string =>
  ['invoke', 'ok']
    .flatMap((type) =>
      answers.map((value, process) => `{:process ${process}, :type :${type}, :f :txn, :value [${value}]}`),
    )
    .join('\n');

const judge = (text: string) => checkTransactions(decodeHistory(text, 'rows.edn').history);

const cases: readonly (readonly [
  what: string,
  answers: readonly string[],
  anomalies: readonly string[],
  strongest: readonly LevelName[],
])[] = [
  [
    'one after the other',
    ['[:w 1 5] [:rp :true {1 5, 2 0}]', '[:rp [:= 0] {2 0}] [:delete 2]'],
    [],
    ['strict-serializable'],
  ],
  [
    'each one misses the row that the other one inserts',
    ['[:rp [:mod 2 1] {}] [:insert 3 7]', '[:rp [:mod 2 1] {}] [:insert 4 9]'],
    ['G2'],
    ['strong-snapshot-isolation'],
  ],
  [
    'each one sees the deletion of the other one, because the row is missing',
    ['[:delete 1] [:rp :true {}]', '[:delete 2] [:rp :true {}]'],
    ['G1c'],
    ['strong-read-uncommitted'],
  ],
  ['a value that nobody wrote', ['[:r 1 8]'], ['garbage-read'], ['strong-read-uncommitted']],
];

test.each(cases)('%s', (_what, answers, anomalies, strongest) => {
  const result = judge(`${INIT}\n${concurrent(...answers)}`);
  expect(result.anomalies.map(({ name }) => name)).toEqual(anomalies);
  expect(result.strongest).toEqual(strongest);
});

test('does not decide repeatable read, because rows are read by key and by condition', () => {
  const { levels } = judge(`${INIT}\n${concurrent('[:r 1 0] [:w 2 5]', '[:r 2 0] [:w 1 6]')}`);
  expect(levels).toMatchObject({ serializable: false, 'repeatable-read': 'unknown', 'snapshot-isolation': true });
});

type Table = Map<number, number>;
type MicroOp = readonly [f: string, key: string | number, value: string | number | null];
interface Txn {
  readonly call: number;
  readonly return: number;
  readonly ops: readonly MicroOp[];
}

const KEYS = [1, 2, 3, 4];
const CONDITIONS: { readonly [text: string]: (value: number) => boolean } = {
  ':true': () => true,
  '[:= 1]': (value) => value === 1,
  '[:mod 2 0]': (value) => value % 2 === 0,
  '[:mod 2 1]': (value) => value % 2 === 1,
};

/** Executes an operation, and returns it with what it found. */
function execute(table: Table, [f, key, value]: MicroOp): MicroOp {
  if (f === 'r') return [f, key, table.get(Number(key)) ?? null];
  if (f === 'rp') {
    const rows = KEYS.filter((one) => table.has(one) && CONDITIONS[key]?.(table.get(one) ?? 0) === true);
    return [f, key, `{${rows.map((one) => `${one} ${table.get(one)}`).join(', ')}}`];
  }
  if (f === 'delete') table.delete(Number(key));
  else table.set(Number(key), Number(value));
  return [f, key, value];
}

/** Transactions at random times. Some reads see an old state. */
function randomTxns(random: Random, first: Table): readonly Txn[] {
  const unchanged = random.shuffle(KEYS);
  const states: Table[] = [new Map(first)];
  const times = random.shuffle(Array.from({ length: 8 }, (_, time) => time));
  return Array.from({ length: 4 }, (_, at) => {
    const [call = 0, end = 0] = times.slice(2 * at, 2 * at + 2).toSorted((a, b) => a - b);
    const seen = new Map(random.chance(0.3) ? random.pick(states) : states.at(-1));
    const current = new Map(states.at(-1));
    const ops = Array.from({ length: random.between(1, 3) }, (): MicroOp => {
      const key = random.chance(0.5) ? unchanged.pop() : undefined;
      if (key === undefined) {
        const isByKey = random.chance(0.3);
        return execute(
          seen,
          isByKey ? ['r', random.pick(KEYS), null] : ['rp', random.pick(Object.keys(CONDITIONS)), null],
        );
      }
      const f = first.has(key) ? random.pick(['w', 'delete']) : 'insert';
      const op: MicroOp = [f, key, f === 'delete' ? null : random.int(4)];
      execute(current, op);
      return execute(seen, op);
    });
    states.push(current);
    return { call, return: end, ops };
  });
}

function hasOrder(first: Table, txns: readonly Txn[], isStrict: boolean): boolean {
  if (txns.length === 0) return true;
  return txns.some((txn) => {
    const others = txns.filter((other) => other !== txn);
    if (isStrict && others.some((other) => other.return < txn.call)) return false;
    const table = new Map(first);
    const isLegal = txn.ops.every((op) => execute(table, op).join() === op.join());
    return isLegal && hasOrder(table, others, isStrict);
  });
}

function ednOf(first: Table, txns: readonly Txn[]): string {
  const rows = Array.from(first, ([key, value]) => `${key} ${value}`).join(', ');
  const events = txns.flatMap(({ call, return: end, ops }, process) => {
    const text = (isDone: boolean): string =>
      ops
        .map(([f, key, value]) => `[:${f} ${key} ${isDone || !f.startsWith('r') ? (value ?? 'nil') : 'nil'}]`)
        .join(' ');
    return [
      { time: call, text: `{:process ${process}, :type :invoke, :f :txn, :value [${text(false)}]}` },
      { time: end, text: `{:process ${process}, :type :ok, :f :txn, :value [${text(true)}]}` },
    ];
  });
  const init = ['invoke', 'ok'].map((type) => `{:process 9, :type :${type}, :f :init, :value {${rows}}}`);
  return [...init, ...events.toSorted((a, b) => a.time - b.time).map(({ text }) => text)].join('\n');
}

// Four transactions are enough for every kind of cycle, and each row has only two versions.
test('agrees with a replay of random transactions in all orders', () => {
  const counts = { legal: 0, illegal: 0, refused: 0 };
  for (let seed = 0; seed < 1_000; seed++) {
    const random = randomOf(SEED - 1 + seed);
    const first: Table = new Map([1, 2, 3].map((key) => [key, random.int(2)]));
    const txns = randomTxns(random, first);
    const text = ednOf(first, txns);
    const truth = { serializable: hasOrder(first, txns, false), 'strict-serializable': hasOrder(first, txns, true) };
    try {
      const { levels } = judge(text);
      expect({ text, ...levels }).toMatchObject({ text, ...truth });
      counts[truth['strict-serializable'] ? 'legal' : 'illegal']++;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      expect({ text, truth }).toEqual({ text, truth: { serializable: false, 'strict-serializable': false } });
      counts.refused++;
    }
  }
  expect(counts.legal).toBeGreaterThan(100);
  expect(counts.illegal).toBeGreaterThan(100);
});
