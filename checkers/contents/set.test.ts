/** Tests the checker of set contents on small histories that it must accept or refuse. */
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import type { GrowOnlySetOps } from '../../histories/vocabularies.ts';
import { historyOf, judges, type Line } from '../testing/contents.ts';
import { setElements, setElementsWith } from './set.ts';

const add = (ms: number, element: number | string, end: object | 'fail' | 'info' = {}): Line => [
  ms,
  0,
  'add',
  { element },
  end,
];
const read = (ms: number, elements: readonly (number | string)[], process = 1, until = ms + 1): Line => [
  ms,
  process,
  'read',
  {},
  { elements },
  until,
];

judges('a set', setElements, [
  ['nothing happened', 'unknown', 'nothing to judge', []],
  ['everything failed', 'unknown', 'nothing to judge', [add(0, 1, 'fail')]],
  [
    'a read after the last add is stale, but a later one finds the element',
    true,
    '',
    [add(0, 1), read(2, []), read(4, [1], 2)],
  ],
  [
    'a read lacks an element that only a concurrent read finds',
    false,
    'Element 1 is lost',
    [add(0, 1), read(2, [], 1, 5), read(3, [1], 2, 6)],
  ],
  ['every element is read', true, '', [add(0, 1), add(2, 2), read(4, [2, 1])]],
  [
    'an element is lost',
    false,
    "Element 1 is lost: its add was acknowledged to client 0 at 0.001 s, but client 1's read at 0.005 s lacks it",
    [add(0, 1), add(2, 2), read(4, [2])],
  ],
  ['a read before the last add is stale', true, '', [add(0, 1), read(2, []), add(4, 2), read(6, [1, 2])]],
  ['an add of unknown outcome may be missing', true, '', [add(0, 1), add(2, 2, 'info'), read(4, [1])]],
  [
    'an add of unknown outcome may appear late',
    true,
    '',
    [add(0, 1), add(2, 2, 'info'), read(4, [1]), read(6, [1, 2])],
  ],
  [
    'an element of unknown outcome that was read must stay',
    false,
    'Element 2 is lost: client 1 had read it at 0.005 s',
    [add(0, 1), add(2, 2, 'info'), read(4, [1, 2]), read(6, [1], 3)],
  ],
  [
    'concurrent reads may disagree about an element of unknown outcome',
    true,
    '',
    [add(0, 1), add(2, 2, 'info'), read(4, [1, 2], 1, 7), read(6, [1], 3)],
  ],
  ['an element that nobody added', false, 'which nobody ever added', [add(0, 1), read(2, [1, 7])]],
  ['an element whose add had failed', false, 'its add had failed', [add(0, 1), add(2, 2, 'fail'), read(4, [1, 2])]],
  [
    'an element is read before its add began',
    false,
    'before anybody added it',
    [read(0, [1]), add(4, 1), read(6, [1])],
  ],
  [
    'an element of unknown outcome is read and then added again',
    true,
    '',
    [add(0, 1, 'info'), read(2, [1]), [4, 2, 'add', { element: 1 }, {}], read(6, [1])],
  ],
  ['a read returns an element twice', false, 'twice in one answer', [add(0, 1), read(2, [1, 1])]],
  [
    'the client returns numbers as texts',
    'unknown',
    'with the type with which they were written',
    [add(0, 1), read(2, ['1'])],
  ],
  ['the empty text is not the number 0', false, 'nobody ever added', [add(0, 0), read(2, [0, ''])]],
  [
    'a read before a repeated add is not at the end',
    'unknown',
    'not read at the end',
    [add(0, 1), read(2, [1]), add(4, 1)],
  ],
  ['no read at the end', 'unknown', 'The set was not read at the end', [add(0, 1), read(2, [1]), add(4, 2)]],
  ['nothing was acknowledged', 'unknown', 'No add was acknowledged', [add(0, 1, 'info'), read(2, [])]],
]);

const check = (lines: readonly Line[], checker = setElements) =>
  checker.check(historyOf(lines) as unknown as Op<GrowOnlySetOps>[], new AbortController().signal);

test('counts the elements that any final read lacks, and shows the first one', async () => {
  const lines = [add(0, 1), add(2, 2), add(4, 3), read(6, [2, 3], 1), read(8, [1, 3], 2), read(10, [1, 2, 3], 3)];
  expect(await check(lines, setElementsWith(new Set([6, 8, 10])))).toMatchObject({
    because: expect.stringMatching(/^2 of 3 acknowledged elements are lost\. Element 1 .* client 1's read/),
    finding: { affected: { ids: [0, 2], lackedBy: [6, 8] } },
  });
});

test.each([
  ['no lost element was ever read', [], true],
  ['a later lost element was read and has vanished', [2], false],
])('advises to wait longer, or not, if %s', async (_name, seen, isAdvised) => {
  const verdict = await check([add(0, 1), add(2, 2), read(4, seen), add(6, 3), read(8, [3]), read(10, [3])]);
  const because = verdict.valid === false ? verdict.because : '';
  expect(because).toMatch(/^2 of 3 /);
  expect(because.includes('raise --recovery')).toBe(isAdvised);
});
