/** Compares surface.txt with the surface of each release. surface.slow.test.ts checks that the file is up to date. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ROWS } from '../../core/options.ts';
import { fixtureOf, RELEASES } from './releases.ts';
import { breaksSince, formatSurface, parseSurface } from './surface.ts';

const today = readFileSync(new URL('surface.txt', import.meta.url), 'utf8');

const LATER_OPTIONS = ROWS.filter(({ isFirst, fallback }) => !isFirst && fallback !== undefined).map(
  ({ field }) => field,
);

/** Inputs that are required now, with the reason why that stays. A name that is gone is never accepted. */
const ACCEPTED = [
  // Users write these functions, and the harness calls them. More arguments do them no harm.
  /^library > type (?:CodedTarget|TargetDefinition) > (?:files|ready|status) > /,
  /^library > type (?:TargetDefinition|OperatorDefinition) > \w+ > \(1\) > (?:nodesOf|urlOf) /,
  /^library > type AnyWorkload > \w+ > \(1\) > nodes /,
  /^library > type Rule > never > \(1\) > (?:calls|allCalls) /,
  // The generic type of 85fa564 had these fields, too.
  / > invoke > \(1\) > (?:f|value) /,
  // 094d887 promises these fields to their readers. `planOf` and `runPool` fill them in.
  new RegExp(` > (?:type RunPool > run > \\(1\\)|plan) > (?:${LATER_OPTIONS.join('|')}) `),
  / > pool > run > \(result\) > \(awaited\) > (?:ops|measures) /,
];
const isAccepted = (text: string) => text.endsWith('is required now') && ACCEPTED.some((one) => one.test(text));

test.each(RELEASES)('all that release %s offered is still there', (release) => {
  const released = parseSurface(readFileSync(fixtureOf(release, 'surface.txt'), 'utf8'));
  expect(breaksSince(released, parseSurface(today)).filter((text) => !isAccepted(text))).toEqual([]);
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
