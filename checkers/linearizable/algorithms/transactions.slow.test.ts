/**
 * Compares the algorithms for transactions with brute force, and tests their explanations. Up to eight transactions on
 * two keys are enough for every kind of cycle that Adya's isolation levels distinguish.
 */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../../harness/core/random.ts';
import { SEED } from '../../../harness/testing/seed.ts';
import type {
  ListAppendOps,
  ListMicroOp,
  RegisterMicroOp,
  TxnRegisterOps,
  TxnValue,
} from '../../../histories/vocabularies.ts';
import { listAppend, multiRegister, rwRegister } from '../../models/transactions.ts';
import { agreesWithBruteForce, mistakeIn, randomHistory } from '../../testing/linearizable/algorithms/agreement.ts';
import type { Draw } from '../../testing/linearizable/oracle.ts';
import { operationsFrom } from '../../testing/operations.ts';
import type { Decision } from './algorithm.ts';
import { listAppendDependencies, registersOfAnyValue, unsetRegisters } from './transactions.ts';

const MOST_VALUES = 3;

/** The values of each key increase by one, and reads return written values. */
function uniqueRegisters(read: 'r' | 'read', write: 'w' | 'write'): () => Draw<TxnRegisterOps> {
  return () => {
    const last = new Map([
      ['x', 0],
      ['y', 0],
    ]);
    return {
      input: (random) => ({
        f: 'txn',
        input: Array.from({ length: random.between(1, 3) }, (): RegisterMicroOp => {
          const key = random.pick(['x', 'y']);
          const value = (last.get(key) ?? 0) + 1;
          if (value > MOST_VALUES || random.chance(0.5)) return [read, key, null];
          last.set(key, value);
          return [write, key, value];
        }),
      }),
      outputs(_f, input) {
        const first = read === 'r' ? [null] : [0];
        return answered(input as readonly RegisterMicroOp[], ([f, key]) =>
          f === read ? [...first, 1, 2, 3].map((value): RegisterMicroOp => [f, key, value]) : undefined,
        );
      },
    };
  };
}

/** At most two micro-operations, because each read has sixteen possible answers. */
const uniqueLists = (): Draw<ListAppendOps> => {
  const elements = new Map<string, number[]>([
    ['x', []],
    ['y', []],
  ]);
  return {
    input: (random) => ({
      f: 'txn',
      input: Array.from({ length: random.between(1, 2) }, (): ListMicroOp => {
        const key = random.pick(['x', 'y']);
        const own = elements.get(key) ?? [];
        if (own.length === MOST_VALUES || random.chance(0.5)) return ['r', key, null];
        return ['append', key, own.push(own.length + 1)];
      }),
    }),
    outputs: (_f, input) =>
      answered(input as readonly ListMicroOp[], ([f, key]) =>
        f === 'r'
          ? arrangements(elements.get(String(key)) ?? []).map((list): ListMicroOp => [f, key, list])
          : undefined,
      ),
  };
};

function answered<T>(input: readonly T[], answers: (op: T) => readonly T[] | undefined): readonly T[][] {
  let outputs: T[][] = [[]];
  for (const op of input) {
    const seen = answers(op) ?? [op];
    outputs = outputs.flatMap((before) => seen.map((one) => [...before, one]));
  }
  return outputs;
}

function arrangements(elements: readonly TxnValue[]): TxnValue[][] {
  return [
    [],
    ...elements.flatMap((first) =>
      arrangements(elements.filter((other) => other !== first)).map((rest) => [first, ...rest]),
    ),
  ];
}

describe('brute force agrees', () => {
  test('on lists', () => {
    agreesWithBruteForce({
      algorithm: listAppendDependencies,
      model: listAppend,
      draw: uniqueLists,
      cases: 1_500,
      open: [0, 0, 0.2, 0.4],
    });
  });

  test('on registers that are unset at first', () => {
    agreesWithBruteForce({
      algorithm: unsetRegisters,
      model: rwRegister,
      draw: uniqueRegisters('r', 'w'),
      cases: 1_500,
      open: [0, 0, 0.2, 0.4],
    });
  });
});

/**
 * A register may begin with any value, even one that is written later. So the algorithm cannot prove a history illegal.
 */
test('on registers with unknown initial values, only legal histories are called legal', () => {
  const agreement = {
    algorithm: registersOfAnyValue,
    model: multiRegister,
    draw: uniqueRegisters('read', 'write'),
    cases: 500,
    mayBeUndecided: () => true,
  };
  const random = randomOf(SEED + 6);
  const counts = { legal: 0, illegal: 0, undecided: 0 };
  for (let i = 0; i < agreement.cases; i++) {
    const operations = randomHistory(multiRegister, agreement.draw(), random, [0, 0.2]);
    const decision = registersOfAnyValue.decide(operations);
    counts[decision.decision]++;
    expect(mistakeIn(agreement, operations, decision)).toBeUndefined();
  }
  expect(counts.legal).toBeGreaterThan(100);
  expect(counts.illegal).toBe(0);
});

type ListTxn = readonly [ops: readonly ListMicroOp[], call: number, end?: number];
type RegisterTxn = readonly [ops: readonly RegisterMicroOp[], call: number, end?: number];

const linesOf = <T>(txns: readonly (readonly [ops: readonly T[], call: number, end?: number])[]) =>
  txns.map(([ops, call, end]) =>
    end === undefined ? (['txn', ops, undefined, call] as const) : (['txn', ops, ops, call, end] as const),
  );

const lists: readonly (readonly [says: string, txns: readonly ListTxn[]])[] = [
  [
    "T1 read key 3 as [] although T0's append of 1 to it had returned before.",
    [
      [[['append', 3, 1]], 0, 1],
      [[['r', 3, []]], 2, 3],
    ],
  ],
  ['T0 read 9 in key :x, but no transaction that can have taken effect appended it.', [[[['r', ':x', [9]]], 0, 1]]],
  [
    'T0 read key 3 as [], but after its own earlier operations it must find a list that ends in [1].',
    [
      [
        [
          ['append', 3, 1],
          ['r', 3, []],
        ],
        0,
        1,
      ],
    ],
  ],
  [
    'they disagree about the order of its elements',
    [
      [[['append', 3, 1]], 0, 9],
      [[['append', 3, 2]], 1, 9],
      [[['r', 3, [1, 2]]], 2, 9],
      [[['r', 3, [2, 1]]], 3, 9],
    ],
  ],
  [
    "T0 must come before T1, because T0 read key 2 as [], without T1's append of 1.",
    [
      [
        [
          ['r', 2, []],
          ['append', 1, 1],
        ],
        0,
        9,
      ],
      [
        [
          ['r', 1, []],
          ['append', 2, 1],
        ],
        1,
        9,
      ],
    ],
  ],
];

test.each(lists)('lists: %s', (says, txns) => {
  const decision = listAppendDependencies.decide(operationsFrom<ListAppendOps>(linesOf(txns)));
  expect(decision).toMatchObject({ decision: 'illegal', because: expect.stringContaining(says) });
});

const registers: readonly (readonly [says: string, txns: readonly RegisterTxn[]])[] = [
  [
    "T1 read key 3 as nil although T0's write of 1 to it had returned before.",
    [
      [[['w', 3, 1]], 0, 1],
      [[['r', 3, null]], 2, 3],
    ],
  ],
  [
    'T2 read key 3 as 1 although T1 had replaced that with 2 before T2 began.',
    [
      [[['w', 3, 1]], 0, 1],
      [[['w', 3, 2]], 2, 3],
      [[['r', 3, 1]], 4, 5],
    ],
  ],
  [
    'T0 and T1 both wrote key 1 and key 2, but T2 read one as T0 left it and the other as T1 did.',
    [
      [
        [
          ['w', 1, 1],
          ['w', 2, 1],
        ],
        0,
        9,
      ],
      [
        [
          ['w', 1, 2],
          ['w', 2, 2],
        ],
        1,
        9,
      ],
      [
        [
          ['r', 1, 1],
          ['r', 2, 2],
        ],
        2,
        9,
      ],
    ],
  ],
];

test.each(registers)('registers: %s', (says, txns) => {
  const decision = unsetRegisters.decide(operationsFrom<TxnRegisterOps>(linesOf(txns)));
  expect(decision).toMatchObject({ decision: 'illegal', because: expect.stringContaining(says) });
});

test('a value that was written twice makes the history undecided, and is named', () => {
  const twice = linesOf<ListMicroOp>([
    [[['append', 3, 1]], 0, 1],
    [[['append', 3, 1]], 2, 3],
  ]);
  const decision: Decision = listAppendDependencies.decide(operationsFrom<ListAppendOps>(twice));
  expect(decision).toMatchObject({ decision: 'undecided', isFinal: true });
  expect(decision).toMatchObject({ because: expect.stringContaining('1 was written to key 3 by T0 and by T1') });
});

/** Each transaction overlaps with six others. To refute the stale read, a search would have to try all their orders. */
test('decides ten thousand transactions without a search', () => {
  const count = 10_000;
  const txns = Array.from({ length: count }, (_, i): RegisterTxn => {
    const [key, value] = [i % 7, i + 1];
    return [
      i < 7
        ? [
            ['r', key, null],
            ['w', key, value],
          ]
        : [
            ['r', key, value - 7],
            ['w', key, value],
          ],
      2 * i,
      2 * i + 13,
    ];
  });
  expect(unsetRegisters.decide(operationsFrom<TxnRegisterOps>(linesOf(txns))).decision).toBe('legal');
  txns[count / 2] = [[['r', 3, 4]], count, count + 1];
  expect(unsetRegisters.decide(operationsFrom<TxnRegisterOps>(linesOf(txns))).decision).toBe('illegal');
});
