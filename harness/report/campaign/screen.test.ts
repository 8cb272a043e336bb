import { expect, test } from 'vitest';
import type { Bug } from '../../campaign/bugs/bug.ts';
import { canvas } from '../../testing/report.ts';
import { fit } from '../screen.ts';
import { bugParts } from './screen.ts';

const bug = (name: string, fields: Partial<Bug>): Bug => ({
  name,
  target: 'raft',
  env: 'sim',
  state: 'new',
  identity: { checker: 'linearizable', kind: 'stale-read', needs: ['a restart'], isShrunk: true },
  headline: 'Stale read.',
  accepted: null,
  notes: [],
  times: 1,
  tries: 0,
  firstNight: null,
  nightBefore: null,
  file: null,
  regression: `${name}.json`,
  run: null,
  replay: `npx --no-install harness test ${'--setting name=value '.repeat(20)}`,
  shrunk: null,
  bisect: null,
  otherRuns: [],
  ...fields,
});

const shown = (bugs: readonly Bug[], rows: number) => fit(bugParts(bugs, canvas(80)), { width: 80, used: 29 - rows });

test.each([
  [20, ['Needs', 'Commit', 'Replay', 'Accept']],
  [8, ['Needs', 'Commit', 'Accept']],
  [4, ['Needs', 'Commit']],
])('in %d rows, a bug loses its commands before its cause and its file', (rows, labels) => {
  expect(shown([bug('one', {})], rows).match(/(?<=^ {2})\w+/gm)).toEqual(labels);
});

test('the note that makes a night unknown comes before other notes', () => {
  const passed = bug('passed', { state: 'passed', notes: ['Passes prove little.'] });
  const unjudged = bug('unjudged', { state: 'not tried', notes: ['The time was over.'], isUnjudged: true });
  expect(shown([passed, unjudged], 4)).toContain('The time was over.');
});
