import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { withStore } from '../../harness/testing/runner.ts';
import { bugsIn, labelOf, readBugs, SIDES } from './bugs.ts';
import { flagsOf, searchOf } from './campaign.ts';
import { keepLogs, loggedFailovers } from './leader-logs.ts';
import { type Results, readResults } from './results.ts';
import { notesOf, tableOf, withTables } from './table.ts';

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

  test('the page has the tables that `npm run bench field -- --table` writes', () => {
    const page = readFileSync(new URL('../../examples/field/README.md', import.meta.url), 'utf8');
    const results = readResults(fileURLToPath(new URL('results.json', import.meta.url)));
    expect(bugs.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(results)));
    expect(page).toBe(withTables(page, bugs, results));
    expect(withTables(page, bugs, {})).not.toContain('runs judged');
    expect(() => withTables('# The field suite', bugs, results)).toThrow('<!-- results replicated -->');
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
  const conditions = { day: 'Monday', harness: '0.3.0', options: '--seed 1', machine: '2 cores' };
  const searched = (records: Parameters<typeof searchOf>[0]) => ({
    ...searchOf(records, { findings: ['lost-element'] }),
    conditions,
    load: records.length,
  });
  const lost = searched([valid, failure('invalid', 'lost-element', 2_500), failure('invalid', 'later', 9_000)]);
  const twice = searched([failure('invalid', 'duplicate-element', 3_000)]);
  const clean = searched([valid, failure('unknown', 'slow', 5_000)]);
  const unjudged = searched([failure('unknown', 'slow', 4_000)]);
  const late = searched([failure('invalid', 'other', 1_000), failure('invalid', 'lost-element', 7_000)]);
  const { repaired: _, ...unrepaired } = bug('h', { affected: { maven: { 'a:b': '1.0.Final' } } });
  const bugs = bugsOf(bug('a', { fromPromise: true }), ...[...'bcdefg'].map((name) => bug(name)), unrepaired);
  const results: Results = {
    a: { affected: lost, explained: 'yes', repaired: clean },
    b: { affected: twice, explained: 'yes', repaired: twice },
    c: { affected: clean, repaired: unjudged },
    d: { affected: unjudged, repaired: { ...clean, conditions: { ...conditions, harness: '0.4.0' } } },
    e: { notInstalled: 'needs go in the PATH' },
    g: { affected: lost, repaired: lost },
    h: { affected: late, explained: 'not measured' },
  };
  const [totals, , , , ...lines] = tableOf(bugs, results).split('\n');
  expect(totals).toBe(
    'The campaign finds 2 of 8, and 1 of 1 whose targets are from the promise. It fails 2 of 4 repaired versions.',
  );
  expect(lines).toEqual([
    '| a | 1.0.0 | 1.0.1 | yes | yes | 2.5 | set: lost-element | yes | no (1 of 2 runs judged, 5 s) | A |',
    '| b | 1.0.0 | 1.0.1 | no | another kind | 3.0 | set: duplicate-element | yes | YES, set: duplicate-element | A |',
    '| c | 1.0.0 | 1.0.1 | no | no (1 of 2 runs judged) | 5.0 | | | no verdict | A |',
    '| d | 1.0.0 | 1.0.1 | no | no verdict | 4.0 | | | no (1 of 2 runs judged, 5 s) | A, B |',
    '| e | 1.0.0 | 1.0.1 | no | not installed | | | | | |',
    '| f | 1.0.0 | 1.0.1 | no | not run | | | | | |',
    '| g | 1.0.0 | 1.0.1 | no | in both | 2.5 | set: lost-element | no | YES, set: lost-element | A |',
    '| h | 1.0.Final | none | no | yes | 7.0 | set: lost-element | not measured | | A |',
    '',
    '- **A**: Monday, 0.3.0, `--seed 1`, on 2 cores, at a load of 1 to 3.',
    '- **B**: Monday, 0.4.0, `--seed 1`, on 2 cores, at a load of 2.',
  ]);
  const unmeasured: Results = { a: { affected: lost, explained: 'not measured' }, b: { affected: clean } };
  expect(tableOf(bugs.slice(0, 2), unmeasured).split('\n').slice(2, 6)).toEqual([
    '| bug | affected | repaired | from promise | found | seconds | finding | measured |',
    '| --- | --- | --- | --- | --- | --- | --- | --- |',
    '| a | 1.0.0 | 1.0.1 | yes | yes | 2.5 | set: lost-element | A |',
    '| b | 1.0.0 | 1.0.1 | no | no (1 of 2 runs judged) | 5.0 | | A |',
  ]);
  expect(bugs.flatMap((one) => notesOf(one, results[one.name]))).toEqual([
    '- b, affected: It is duplicate-element.',
    '- b, repaired: It is duplicate-element.',
    '- c, repaired: It is slow.',
    '- d, affected: It is slow.',
    '- e: needs go in the PATH',
    '- g, affected: It is lost-element.',
    '- g, repaired: It is lost-element.',
    '- h, affected: It is other.',
  ]);
});

test('failovers are counted in the log of a deleted run, without the first leader and its return', () =>
  withStore(async (folder) => {
    const [store, run] = [join(folder, 'store'), join(folder, 'store/test/run')];
    keepLogs(store);
    mkdirSync(run, { recursive: true });
    appendFileSync(join(run, 'merged.log'), '1.0 n1 leads\n2.0 n2 follows\n3.0 n1 leads\n');
    keepLogs(store);
    appendFileSync(join(run, 'merged.log'), '9.0 n2 leads\n10.0 n1 leads\n');
    rmSync(run, { recursive: true });
    expect(loggedFailovers(store, 'leads')).toEqual([2]);
  }));

test('the checked failovers of all runs are added', () => {
  const run = { outcome: 'valid', cause: null, atMs: 1, trials: { names: [], begun: 3, failovers: 2 } } as const;
  expect(searchOf([run, run], { findings: ['set'] }).failovers).toBe(4);
});

describe('the races of one run', () => {
  const race = (because: string) => ({ checker: 'serial', shape: 'no-serial-order', because, race: because });
  const [published, known, other] = [race('pay and pay: 500'), race('pay and drop: 500'), race('list and list: 500')];
  const crash = { checker: 'nodes', shape: 'node-failed', because: 'pay has crashed' };
  const row = { findings: ['serial'], quote: ['pay and pay', '500'], accepted: [{ quote: 'pay', reason: 'No lock.' }] };

  test.each([
    [[known, other, published], [known], /\| yes \|.*\| no \(2 of 2 runs judged, 1 s\), 1 accepted \|/],
    [[published], [known, race('pay and pay: 200')], /\| yes \|.*\| no .*, 2 accepted \|/],
    [[published], [known, published], /\| in both \|.*\| YES, serial: no-serial-order, 1 accepted \|/],
    [[known, other], [known, other], /\| another kind \|.*\| YES, serial/],
    [[known], [known, crash], /\| no \(2 of 2 runs judged\) \|.*\| YES, nodes/],
  ])('are told apart, and accepted alone: case %#', (affected, repaired, expected) => {
    const conditions = { day: 'Monday', harness: '0.4.0', options: '', machine: '' };
    const tables = bugsOf(bug('a', row)).map((one) => {
      const searched = ([cause, ...others]: readonly (typeof crash)[]) => {
        const run = { outcome: 'invalid', cause: cause ?? null, circumstances: { others }, atMs: 1_000 } as const;
        return { ...searchOf([run, run], one), conditions, load: 1 };
      };
      return tableOf([one], { a: { affected: searched(affected), repaired: searched(repaired) } });
    });
    expect(tables.join()).toMatch(expected);
  });
});
