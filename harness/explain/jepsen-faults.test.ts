/** The bands and marks that the actions of Jepsen's nemeses become. */
import { expect, test } from 'vitest';
import type { Op } from '../../histories/op.ts';
import { faultsOfFile } from './jepsen-faults.ts';

test.each([
  ['start stop start', 'start 0-3, start 4-Infinity'],
  ['start-partition kill stop-partition start', 'start-partition 0-5, kill 2-7'],
  ['pause pause resume resume', 'pause 0-3, pause 2-5, resume at 6'],
  ['start-partition', 'start-partition 0-Infinity'],
  ['stop-db start-db stop-db', 'stop-db at 0, start-db at 2, stop-db at 4'],
  ['bump-clock kill', 'bump-clock at 0, kill at 2'],
])('%s', (actions, expected) => {
  const history = actions
    .split(' ')
    .flatMap((f) => [f, f])
    .map((f, index): Op => ({ index, time: index, process: 'nemesis', type: 'info', f, value: null }));
  const told = faultsOfFile(history).map(({ text, lasts, decidedNs, toNs }) =>
    lasts ? `${text} ${decidedNs}-${toNs}` : `${text} at ${decidedNs}`,
  );
  expect(told.join(', ')).toBe(expected);
});
