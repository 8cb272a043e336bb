/** Progress lines on the stderr of a child process, among other output. */
import { expect, test } from 'vitest';
import { progressIn, progressLine } from './progress-lines.ts';

const progress = {
  phase: 'recovering',
  nowSeconds: 61.5,
  totalSeconds: 60,
  operations: 6203,
  done: 0.75,
  step: 'short run 3',
};

test('reads a progress line', () => {
  expect(progressIn(progressLine(progress).trimEnd())).toEqual(progress);
});

test.each([
  [''],
  ['interrupted: stopping cleanly and keeping the results; press Ctrl-C again to quit immediately'],
  ['{"phase":"running"'],
  ['{"phase":"running"}'],
  ['{"phase":3,"nowSeconds":1,"totalSeconds":1,"operations":1}'],
  ['{"phase":"x","nowSeconds":"1","totalSeconds":1,"operations":1}'],
  ['null'],
  ['[]'],
])('ignores %j', (line) => {
  expect(progressIn(line)).toBeUndefined();
});
