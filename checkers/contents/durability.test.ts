import { expect, test } from 'vitest';
import { durability } from './durability.ts';

type Line = readonly [seconds: number, process: number | 'nemesis', type: string, f: string, value: unknown];

const txn = (seconds: number, process: number, end: string, steps: unknown[][]): Line[] => [
  [seconds, process, 'invoke', 'txn', steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value])],
  [seconds + 0.1, process, end, 'txn', steps],
];
const read = (seconds: number, found: unknown, process = 5) => txn(seconds, process, 'ok', [['r', 0, found]]);
const append = (seconds: number, value: number, end = 'ok') => txn(seconds, value, end, [['append', 0, value]]);
const write = (seconds: number, value: number, end = 'ok') => txn(seconds, value, end, [['w', 0, value]]);
const healing: Line[] = [
  [10, 'nemesis', 'info', 'heal-all', { phase: 'start' }],
  [10, 'nemesis', 'info', 'heal-all', { phase: 'done' }],
];
const over: Line[] = [[40, 'nemesis', 'info', 'recovery-over', { phase: 'done' }]];

function check(lines: readonly Line[]) {
  const history = lines
    .toSorted((a, b) => a[0] - b[0])
    .map(
      ([seconds, process, type, f, value], index) => ({ index, time: seconds * 1e9, process, type, f, value }) as never,
    );
  return durability({ recoverySeconds: 30, findsInvented: true }).check(history, new AbortController().signal);
}

test.each<[string, Line[][], boolean | 'unknown', string?]>([
  ['all appends are there', [append(1, 1), append(2, 2), read(11, [1, 2])], true],
  ['a driver returns texts', [append(1, 1), read(11, ['1'])], true],
  ['a replica is late', [append(1, 1), read(11, []), read(38, null), read(39, [1])], true],
  ['an append of unknown outcome is missing', [append(1, 1), append(2, 2, 'info'), read(39, [1])], true],
  [
    'an append is lost',
    [append(1, 1), append(2, 2), append(3, 3), read(39, [2])],
    false,
    'Lost commit: 2 acknowledged',
  ],
  ['one replica lacks it', [append(1, 1), read(11, [1], 4), read(39, [])], false, 'T0 wrote 1 to key 0'],
  ['nobody waited for it', [append(1, 1), read(11, [])], 'unknown', 'did not wait long enough'],
  ['it was acknowledged late', [append(35, 1), read(39, [])], 'unknown', 'did not wait long enough'],
  ['nobody read the key at the end', [append(1, 1), read(5, [1])], 'unknown', '1 of 1 key could not be read'],
  ['nothing was written', [append(1, 1, 'fail'), read(11, [])], 'unknown', 'none can be lost'],
  ['a refused append stays', [append(1, 1), append(2, 2, 'fail'), read(39, [1, 2])], false, 'refused transaction'],
  ['a refused append is rolled back', [append(1, 1), append(2, 2, 'fail'), read(11, [1, 2]), read(12, [1])], true],
  ['an element is invented', [append(1, 1), read(5, [1, 7]), read(11, [1])], false, 'nobody had written'],
  ['a register has its last write', [write(1, 1), write(2, 2), read(11, 2)], true],
  ['a register has one of two concurrent writes', [write(1, 1), write(1.05, 2), read(11, 1)], true],
  ['a register has a write of unknown outcome', [write(1, 1, 'info'), write(2, 2), read(11, 1)], true],
  ['a register is empty', [write(1, 1), read(39, null)], false, 'Lost commit: an acknowledged transaction is'],
  [
    'a register has the value that a commit replaced',
    [
      write(1, 1),
      txn(2, 2, 'ok', [
        ['r', 0, 1],
        ['w', 0, 2],
      ]),
      read(39, 1),
    ],
    false,
    'Lost commit',
  ],
  ['a register has an older write', [write(1, 1), write(2, 2), read(39, 1)], 'unknown', 'has ordered it first'],
  ['a register begins with 0', [read(0, 0), write(1, 1), read(11, 1)], 'unknown', 'must be read as null'],
])('%s', async (_, lines, valid, because) => {
  expect(await check([...lines.flat(), ...healing, ...over])).toMatchObject({
    valid,
    ...(because && { because: expect.stringContaining(because) }),
  });
});

test('a run that was interrupted while it waited proves no loss', async () => {
  expect(await check([...append(1, 1), ...healing, ...read(39, [])])).toMatchObject({ valid: 'unknown' });
});
