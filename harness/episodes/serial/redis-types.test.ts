/** Tests the types of the modules, which few servers have, with replies in the form that their sources give. */
import { expect, test } from 'vitest';
import type { Json } from '../../core/json.ts';
import { piecesOf } from './redis-types.ts';

test.each<[string, reply: Json, values: Json]>([
  ['ReJSON-RL', '{"n":9007199254740993}', [{ n: '9007199254740993' }]],
  [
    'TSDB-TYPE',
    [['memoryUsage', 4184, 'labels', [['a', 'b']]], [[7, '1.5']]],
    [{ labels: [['a', 'b']] }, { time: 7, value: '1.5' }],
  ],
  [
    'MBbloom--',
    [['Size', 240, 'Number of items inserted', 2], 'ab'],
    [{ 'Number of items inserted': 2, digest: 'ab' }],
  ],
  ['CMSk-TYPE', [['width', 9, 'depth', 2, 'count', 3], 'ab'], [{ count: 3, digest: 'ab' }]],
  ['TopK-TYPE', ['pen', 3, 'ink', 1], [{ pen: 3, ink: 1 }]],
  [
    'TDIS-TYPE',
    [
      ['Observations', 2, 'Total compressions', 1],
      ['1', '2'],
    ],
    [{ Observations: 2, percentiles: '1 2' }],
  ],
])('the content of %s leaves out its layout', (type, reply, values) => {
  expect(piecesOf(type, reply).map(({ value }) => value)).toEqual(values);
});
