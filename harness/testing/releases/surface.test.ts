/** Compares surface.txt with the surface of the last release. surface.slow.test.ts checks that the file is up to date. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { LAST_RELEASE } from './comparison/corrected.ts';
import { fixtureOf } from './releases.ts';
import { breaksSince, formatSurface, parseSurface } from './surface.ts';

const today = readFileSync(new URL('surface.txt', import.meta.url), 'utf8');

test('all that the last release offered is still there, apart from the breaks in breaks.txt', () => {
  const intended = new Set(readFileSync(new URL('breaks.txt', import.meta.url), 'utf8').split('\n'));
  const released = readFileSync(fixtureOf(LAST_RELEASE, 'surface.txt'), 'utf8');
  const breaks = breaksSince(parseSurface(released), parseSurface(today));
  const advice = 'Undo each break, or list it in breaks.txt and add its step to docs/upgrade.md';
  const unlisted = breaks.filter((one) => !intended.has(one));
  expect(unlisted, advice).toEqual([]);
});

test('the text form loses nothing', () => {
  expect(formatSurface(parseSurface(today))).toBe(today);
});

const SAMPLE = `run
  (1)! # see type Options
  (result)
    valid! : boolean
type Options
  parent # see type Options
  seed : number
`;

test.each([
  ['a removed field', '    valid! : boolean\n', '', ['run > (result) > valid is gone']],
  ['another type', 'boolean', 'string', ['run > (result) > valid was boolean, and is string']],
  ['an option that is required', 'seed', 'seed!', ['run > (1) > seed is required now']],
  ['a new argument', '  (result)', '  (2)!\n  (result)', ['run > (2) is required now']],
  ['an argument of another type', '! # see type Options', '!\n    seed', ['run > (1) > parent is gone']],
  ['a new option', '  seed', '  nodes\n  seed', []],
  ['a new field of a result', '    valid', '    ops!\n    valid', []],
])('%s', (_name, from, to, breaks) => {
  expect(breaksSince(parseSurface(SAMPLE), parseSurface(SAMPLE.replace(from, to)))).toEqual(breaks);
});
