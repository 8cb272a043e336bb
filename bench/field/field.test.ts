import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { bugsIn, labelOf, readBugs, SIDES } from './bugs.ts';
import { flagsOf, searchOf } from './campaign.ts';
import { tableOf, tablesOf } from './table.ts';

const bug = (name: string, more: object = {}) => ({
  name,
  summary: 'Jobs are lost.',
  source: 'https://example.org/1',
  fromPromise: false,
  findings: ['lost-element'],
  affected: { npm: { queue: '1.0.0' } },
  repaired: { npm: { queue: '1.0.1' } },
  ...more,
});
const bugsOf = (...bugs: object[]) => bugsIn({ field: { system: 'Q', target: 't.yaml', env: 'sim', bugs } }, 'q');

describe('the data files', () => {
  const bugs = readBugs(fileURLToPath(new URL('../../examples/field', import.meta.url)));

  test('give each bug its own name', () => {
    expect(bugs.length).toBeGreaterThan(0);
    expect(new Set(bugs.map(({ name }) => name)).size).toBe(bugs.length);
  });

  test.each(bugs)('$name has a target, and two sides that differ', (one) => {
    for (const side of SIDES) expect(labelOf(one, side)).not.toBe('');
    if (!one.target.includes('.')) return;
    expect(existsSync(join(one.folder, one.target))).toBe(true);
    const text = readFileSync(join(one.folder, one.target), 'utf8');
    for (const side of SIDES) for (const name of Object.keys(one[side]?.settings ?? {})) expect(text).toContain(name);
  });

  test.each([
    [{ flags: ['--nemesis', 'kill'] }, 'flags'],
    [{ affected: { npm: { queue: '^1.0.0' } } }, 'exact version'],
    [{ repaired: { go: { queue: 'example.org/queue@latest' } } }, 'repaired.go.queue'],
    [{ affected: { maven: { queue: '1.0.Final' } } }, 'affected.maven'],
    [{ source: 'issue 1' }, 'source'],
    [{ findings: [] }, 'findings'],
  ])('refuse %j', (wrong, message) => {
    expect(() => bugsOf(bug('a', wrong))).toThrow(message);
  });
});

test('the campaign gets the target and the settings of its side', () => {
  const bugs = bugsOf(bug('a', { target: 'u.yaml', workload: 'set', repaired: { settings: { sync: 'always' } } }));
  expect(bugs.flatMap((one) => SIDES.map((side) => flagsOf(one, side).join(' ')))).toEqual([
    '--target u.yaml --env sim --workload set',
    '--target u.yaml --env sim --workload set --setting sync=always',
  ]);
});

test('the table counts only the published kind, and shows every row', () => {
  const valid = { outcome: 'valid', cause: null, atMs: 1_000 } as const;
  const failure = (outcome: 'invalid' | 'unknown', shape: string, atMs: number) =>
    ({ outcome, cause: { checker: 'set', shape, because: `It is ${shape}.\nMore.` }, atMs }) as const;
  const searched = (records: Parameters<typeof searchOf>[0]) => searchOf(records, { findings: ['lost-element'] });
  const lost = searched([valid, failure('invalid', 'lost-element', 2_500), failure('invalid', 'later', 9_000)]);
  const twice = searched([failure('invalid', 'duplicate-element', 3_000)]);
  const clean = searched([valid, failure('unknown', 'slow', 5_000)]);
  const unjudged = searched([failure('unknown', 'slow', 4_000)]);
  const measured = 'Monday';
  const bugs = bugsOf(bug('a', { fromPromise: true }), ...['b', 'c', 'd', 'e', 'f'].map((name) => bug(name)));
  const table = tableOf(bugs, {
    a: { measured, affected: lost, explained: 'yes', repaired: clean },
    b: { measured, affected: twice, explained: 'yes', repaired: twice },
    c: { measured, affected: clean, repaired: unjudged },
    d: { measured, affected: unjudged, repaired: clean },
    e: { measured, notInstalled: 'needs go in the PATH' },
  });
  const late = searched([failure('invalid', 'other', 1_000), failure('invalid', 'lost-element', 7_000)]);
  const { repaired: _, ...unrepaired } = bug('r', { replicated: true, affected: { maven: { 'a:b': '1.0.Final' } } });
  expect(tablesOf(bugsOf(bug('a'), unrepaired), { r: { measured, affected: late } }).replaceAll(/ +/g, ' ')).toMatch(
    /Replicated.*\| r \| 1.0.Final \| none \| no \| yes \| 7.0 .*found 1 of 1.*It is other.*Backends.*\| a \|.*found 0 of 1/s,
  );
  const both = tableOf(bugs.slice(0, 1), { a: { measured, affected: lost, repaired: lost } });
  expect(both).toMatch(/\| in both \|.*All: found 0 of 1/s);
  const skipped = tableOf(bugs.slice(0, 1), { a: { measured, affected: lost, explained: 'not measured' } });
  expect(skipped).toMatch(/\| not measured \|.*explained 0 of 0/s);
  expect(table.replaceAll(/ +/g, ' ').split('\n').slice(2)).toEqual([
    '| a | 1.0.0 | 1.0.1 | yes | yes | 2.5 | set: lost-element | yes | no (1 of 2 runs judged, 5 s) |',
    '| b | 1.0.0 | 1.0.1 | no | another kind | 3.0 | set: duplicate-element | yes | YES, set: duplicate-element |',
    '| c | 1.0.0 | 1.0.1 | no | no (1 of 2 runs judged) | 5.0 | | | no verdict |',
    '| d | 1.0.0 | 1.0.1 | no | no verdict | 4.0 | | | no (1 of 2 runs judged, 5 s) |',
    '| e | 1.0.0 | 1.0.1 | no | not installed | | | | |',
    '| f | 1.0.0 | 1.0.1 | no | not run | | | | |',
    '',
    '- All: found 1 of 6 (systems: 1), explained 1 of 1, false alarms 1 of 3, not run or not installed 2.',
    '- Targets written from the promise alone: found 1 of 1 (systems: 1), explained 1 of 1, false alarms 0 of 1, not run or not installed 0.',
    '- Targets written with knowledge of the bug: found 0 of 5 (systems: 1), explained 0 of 0, false alarms 1 of 2, not run or not installed 2.',
    '- Measured on Monday.',
    '- b, affected: It is duplicate-element.',
    '- b, repaired: It is duplicate-element.',
    '- c, repaired: It is slow.',
    '- d, affected: It is slow.',
    '- e: needs go in the PATH',
  ]);
});
