/** The checker of isolation levels agrees with their definitions, and explains what it finds. */
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { compare } from '../testing/isolation/fuzz/compare.ts';
import { randomHistory } from '../testing/isolation/fuzz/random-history.ts';
import { historyOf, WITHOUT_ORDER } from '../testing/isolation/history.ts';
import { checkTransactions, isolation } from './index.ts';
import { implies, type LevelName, levelNames } from './levels.ts';

const HISTORIES = 2_000;

test('agrees with the definitions on small random histories, and each proof violates its level', () => {
  const counts = new Map<string, number>();
  for (let seed = 1; seed <= HISTORIES; seed++) {
    const { truth, differences } = compare(seed);
    expect(differences).toEqual([]);
    for (const [level, held] of Object.entries(truth)) {
      counts.set(`${level} ${held}`, (counts.get(`${level} ${held}`) ?? 0) + 1);
    }
  }
  // Both answers must occur for each level, or the comparison proves little.
  for (const level of levelNames) {
    for (const held of [true, false]) expect(counts.get(`${level} ${held}`), `${level} ${held}`).toBeGreaterThan(15);
  }
});

const EXAMPLES: readonly (readonly [
  name: string,
  anomaly: string,
  strongest: readonly LevelName[],
  history: readonly Op[],
])[] = [
  [
    'a dirty write',
    'G0',
    [],
    historyOf(
      [
        [
          1,
          [
            ['append', 'x', 1],
            ['append', 'y', 1],
          ],
        ],
        [
          2,
          [
            ['append', 'x', 2],
            ['append', 'y', 2],
          ],
        ],
      ],
      [
        [
          3,
          [
            ['r', 'x', [1, 2]],
            ['r', 'y', [2, 1]],
          ],
        ],
      ],
    ),
  ],
  [
    'a read of an aborted write',
    'G1a',
    ['strong-read-uncommitted'],
    historyOf([
      [1, [['append', 'x', 1]], 'fail'],
      [2, [['r', 'x', [1]]]],
    ]),
  ],
  [
    'a read of an intermediate write',
    'G1b',
    ['strong-read-uncommitted'],
    historyOf([
      [
        1,
        [
          ['w', 'x', 1],
          ['w', 'x', 2],
        ],
      ],
      [2, [['r', 'x', 1]]],
    ]),
  ],
  [
    'read skew',
    'fractured-read',
    ['cursor-stability', 'strong-read-committed'],
    historyOf([
      [
        1,
        [
          ['append', 'x', 1],
          ['append', 'y', 1],
        ],
      ],
      [
        2,
        [
          ['r', 'x', []],
          ['r', 'y', [1]],
        ],
      ],
    ]),
  ],
  [
    'a lost update',
    'lost-update',
    ['read-atomic', 'strong-read-committed'],
    historyOf([
      [
        1,
        [
          ['r', 'x', null],
          ['w', 'x', 1],
        ],
      ],
      [
        2,
        [
          ['r', 'x', null],
          ['w', 'x', 2],
        ],
      ],
    ]),
  ],
  [
    'a long fork',
    'G-nonadjacent-item',
    ['parallel-snapshot-isolation', 'strong-read-committed'],
    historyOf([
      [1, [['append', 'x', 1]]],
      [2, [['append', 'y', 1]]],
      [
        3,
        [
          ['r', 'x', [1]],
          ['r', 'y', []],
        ],
      ],
      [
        4,
        [
          ['r', 'x', []],
          ['r', 'y', [1]],
        ],
      ],
    ]),
  ],
  [
    'write skew',
    'G2-item',
    ['strong-snapshot-isolation'],
    historyOf([
      [
        1,
        [
          ['r', 'x', []],
          ['append', 'y', 1],
        ],
      ],
      [
        2,
        [
          ['r', 'y', []],
          ['append', 'x', 1],
        ],
      ],
    ]),
  ],
  [
    'write skew with conditions',
    'G2',
    ['repeatable-read', 'strong-snapshot-isolation'],
    historyOf([
      [
        1,
        [
          ['r', 'x', []],
          ['add', 'y', 1],
        ],
      ],
      [
        2,
        [
          ['r', 'y', []],
          ['add', 'x', 1],
        ],
      ],
    ]),
  ],
  [
    'a stale read of another client',
    'G-single-item-realtime',
    ['strong-session-serializable', 'strong-read-committed'],
    historyOf([[1, [['append', 'x', 1]]]], [[2, [['r', 'x', []]]]]),
  ],
  [
    'a client that does not see its own write',
    'G-single-item-process',
    ['serializable', 'strong-read-committed'],
    historyOf([[1, [['append', 'x', 1]]]], [[1, [['r', 'x', []]]]]),
  ],
  [
    'writes whose every order is impossible',
    'fractured-read',
    ['cursor-stability', 'strong-read-committed'],
    historyOf(WITHOUT_ORDER),
  ],
];

test.each(EXAMPLES)('names and explains %s', async (_name, anomaly, strongest, history) => {
  const result = checkTransactions(history);
  const found = result.anomalies.find(({ name }) => name === anomaly);
  expect(result.anomalies.map(({ name }) => name)).toContain(anomaly);
  expect(found?.because).toMatch(/^T\d+.+\.$/);
  expect(found?.transactions.length).toBeLessThanOrEqual(4);
  expect(result.strongest.toSorted()).toEqual(strongest.toSorted());
  const verdict = await isolation().check(history, new AbortController().signal);
  expect(verdict).toMatchObject({ valid: false, because: expect.stringMatching(/^[A-Z].+: T\d+/) });
  for (const level of strongest)
    expect(await isolation(level).check(history, new AbortController().signal)).toMatchObject({ valid: true });
});

test('a transaction is concurrent with one that returns at the time of its call', () => {
  const history = historyOf([[1, [['append', 'x', 1]]]], [[2, [['r', 'x', []]]]]);
  const times = [0, 5, 5, 9];
  const touching = history.map((op, at) => ({ ...op, time: times[at] ?? 0 }) as Op);
  expect(checkTransactions(history).levels['strict-serializable']).toBe(false);
  expect(checkTransactions(touching).levels['strict-serializable']).toBe(true);
});

test('finds the order of registers if clients call again at the time of a return', () => {
  // Clients that never wait: each event has the time of the one before it, as in the simulation.
  const history = historyOf(
    [
      [1, [['w', 'x', 1]]],
      [2, [['w', 'x', 2]]],
    ],
    [
      [1, [['w', 'x', 3]]],
      [2, [['w', 'y', 1]]],
    ],
    [
      [1, [['r', 'x', 3]]],
      [2, [['r', 'y', 1]]],
    ],
  );
  const paired = history.map((op, at) => ({ ...op, time: Math.floor((at + 2) / 4), index: at + 10 }) as Op);
  expect(checkTransactions(paired).strongest).toEqual(['strict-serializable']);
});

test('a proof contains the delete that two reads of nil need at different times', () => {
  const write = (key: string, value: number | null) => ['w', key, value] as const;
  const history = historyOf(
    [
      [1, [write('x', null), write('y', 1)]],
      [2, [write('x', null), write('y', null)]],
    ],
    [[1, [['r', 'y', null], write('x', 2)]]],
    [[1, [['r', 'x', null]]]],
  );
  const { levels, anomalies } = checkTransactions(history);
  expect(levels['strong-session-snapshot-isolation']).toBe(false);
  expect(anomalies.find(({ name }) => name.endsWith('-process'))?.transactions.toSorted()).toEqual([0, 1, 4, 6]);
});

test('a list that lacks the first of two appends of a transaction violates read committed', () => {
  const appends = [1, 2].map((element) => ['append', 'x', element] as const);
  const { levels, anomalies } = checkTransactions(historyOf([[1, appends]], [[2, [['r', 'x', [2]]]]]));
  expect(levels['read-committed']).toBe(false);
  expect(anomalies[0]?.because).toBe('T0 appended 1 to key "x" before 2, but T2 read 2 without 1.');
});

test('a level that holds implies the weaker ones', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const { levels } = checkTransactions(randomHistory(seed).history);
    for (const strong of levelNames) {
      for (const weak of levelNames) {
        if (levels[strong] === true && implies(strong, weak)) expect(levels[weak]).toBe(true);
      }
    }
  }
});

test('takes an empty list and nothing for the same', () => {
  const history = historyOf([
    [
      1,
      [
        ['r', 'x', null],
        ['r', 'x', []],
      ],
    ],
  ]);
  expect(checkTransactions(history).levels['strict-serializable']).toBe(true);
});

test('does not judge what it cannot know', async () => {
  const twice = checkTransactions(historyOf([[1, [['w', 'x', 1]]]], [[2, [['w', 'x', 1]]]]));
  expect(twice.unknownBecause).toContain('Let the test write each value once per key');
  expect(new Set(Object.values(twice.levels))).toEqual(new Set(['unknown']));
  const shortened = historyOf([[1, [['append', 'x', 1]]]], [[2, [['r', 'x', [1]]]]]).map((op) => {
    return op.process === 1 && op.type === 'ok' ? ({ ...op, value: [] } as Op) : op;
  });
  expect(checkTransactions(shortened).unknownBecause).toContain('with other operations than it was given');
  const nothing = historyOf([[1, [['append', 'x', 1]], 'fail']]);
  expect(await isolation().check(nothing, new AbortController().signal)).toMatchObject({ valid: 'unknown' });
});

test('an append that no read contains is told as missing, and not as seen in another order', () => {
  const history = historyOf([[1, [['append', 'x', 1]]]], [[2, [['append', 'x', 2]]]], [[3, [['r', 'x', [2]]]]]);
  expect(checkTransactions(history).anomalies.map(({ because }) => because)).toContainEqual(
    expect.stringContaining(
      `T4 read key "x" with an append of T2, but without T0's append of 1, although T2 was called`,
    ),
  );
});

test('names the element in which two long lists differ, because their middle is not shown', () => {
  const all = Array.from({ length: 20 }, (_, at) => at + 1);
  const appends = all.map((element) => [element, [['append', 'x', element]]] as const);
  const swapped = all.with(9, 11).with(10, 10);
  const history = historyOf(appends, [[0, [['r', 'x', all]]]], [[0, [['r', 'x', swapped]]]]);
  expect(checkTransactions(history).anomalies.map(({ because }) => because)).toContainEqual(
    expect.stringContaining('Element 10 is 11 in the first, and 10 in the second.'),
  );
});

test('a stale read has only the writer and the reader, whatever ran between them', () => {
  const between = [2, 3, 4, 5, 6, 7].map((value) => [[0, [['append', 'y', value]]] as const]);
  const history = historyOf([[0, [['append', 'x', 1]]]], ...between, [[1, [['r', 'x', []]]]]);
  const { anomalies } = checkTransactions(history);
  expect(anomalies.map(({ name, transactions }) => [name, transactions.toSorted()])).toEqual([
    ['G-single-item-realtime', [0, 14]],
  ]);
});
