/**
 * The texts that commands print, with long numbers and names: no line is wider than the terminal, and the text is the
 * same with and without colours.
 */
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { checkReport } from '../actions/check/judge-history.ts';
import type { Canvas } from '../report/layout.ts';
import { summary } from '../report/summary.ts';
import { operationLines } from '../report/witness.ts';
import { canvas, checkers, finding, hunted, plan, result, tried } from '../testing/report.ts';
import { catalogue } from './catalogue.ts';
import { huntReport } from './commands/bugs.ts';
import { comparison } from './commands/replay.ts';
import { verdictsReport } from './commands/verdicts.ts';
import { diagnosisReport } from './diagnosis.ts';
import { failureLines, seriesSummary } from './series.ts';

const judgement = { model: 'cas-register', algorithm: 'wgl', operations: 12_345_678, elapsedMs: 123_456 };
const series = {
  valid: 'unknown',
  seed: plan.seed - 999,
  testCount: 1000,
  counts: { valid: 900, invalid: 0, unknown: 50, crashed: 49 },
  failures: [],
  virtualMs: 1e9,
  wallMs: 1e6,
  interrupted: true,
} as const;
const long = 'every node sees a majority, but no two nodes the same one; '.repeat(3).trim();
const failure = {
  seed: 12,
  outcome: 'invalid',
  checker: 'linearizable',
  because: checkers.linearizable?.valid === false ? checkers.linearizable.because : '',
  run: result.run,
  replay: result.replay,
} as const;

const reports: { readonly [name: string]: (canvas: Canvas) => string } = {
  'the summary of a run': (on) => summary(result, on),
  'the summary of a run without operations': (on) =>
    summary({ ...result, ops: {}, operations: 0, nemesis: {}, counts: {}, checkers: {}, run: null }, on),
  'the report of a check': (on) =>
    checkReport({ ...judgement, source: 'a.jsonl', valid: false, because: 'No. '.repeat(50), finding }, on),
  'the report of a check of a run': (on) => checkReport({ ...judgement, source: 'run', valid: false, checkers }, on),
  'the table of bugs': (on) => huntReport(hunted, { all: 20, wallMs: 1 }, on),
  'the verdicts on claims': (on) => verdictsReport(tried, { all: 30, seeds: 1_000_000, wallMs: 1 }, on),
  'the failure of a series': (on) => failureLines(failure, on),
  'the summary of a series': (on) => seriesSummary(series, plan, on),
  'the comparison of a replay': (on) =>
    comparison(
      { identical: false, firstDifferentLine: 12_345, original: 'run', cutShort: 'this replay', isRealTime: false },
      on,
    ),
  'the lists': (on) =>
    catalogue(
      {
        nemeses: [{ name: 'partition', summary: long, shapes: { 'majorities-ring': long, one: 'one' } }],
        claims: [{ name: 'a-claim', target: 'raft', claim: long, expected: 'violated' }],
        targets: [
          {
            name: 'quorum',
            summary: long,
            workloads: ['register', 'convergence'],
            settings: {
              'a-setting-with-a-long-name': { kind: 'whole', describe: long, low: 1, high: 1e15, fallback: 1e15 },
              level: { kind: 'choice', describe: 'How much', values: long.split(' '), fallback: 'node' },
            },
          },
        ],
        bugs: [{ name: 'overwritten-entry-acknowledged', target: 'raft', rule: long }],
        nothing: [],
      },
      on,
    ),
  'the diagnosis': (on) =>
    diagnosisReport(
      {
        node: { name: 'node', ok: true, detail: 'v20.19.0 on linux x64' },
        checker: { name: 'checker', ok: false, reason: 'run npm run build, and report this if it stays' },
        environments: [
          { name: 'docker', ok: false, reason: 'no docker daemon answers: start one, or install it. '.repeat(3) },
        ],
        systems: [
          { name: 'etcd', ok: true, detail: 'etcd 3.4.23, /usr/bin/etcd' },
          { name: 'redis', ok: false, reason: `redis-server is not on the PATH: ${long}` },
        ],
      },
      on,
    ),
};

describe.each(Object.entries(reports))('%s', (_name, draw) => {
  test.each([60, 80])('fits into %i columns', (width) => {
    const tooWide = draw(canvas(width))
      .split('\n')
      .filter((line) => line.length > width);
    expect(tooWide).toEqual([]);
  });

  test('has the same text with and without colours, and no trailing spaces', () => {
    const plain = draw(canvas(80));
    expect(stripVTControlCharacters(draw(canvas(80, true)))).toBe(plain);
    expect(plain).not.toMatch(/ $/m);
  });

  test('contains no undefined, NaN or [object]', () => {
    expect(draw(canvas(80))).not.toMatch(/undefined|NaN|\[object|Infinity/);
  });
});

test('the complete summary of a run', () => {
  const passed = { stats: { valid: true }, availability: checkers.availability ?? { valid: true } } as const;
  const ops = { write: { invoke: 4321, ok: 4300, fail: 1, info: 20 }, cas: { invoke: 1, ok: 0, fail: 0, info: 1 } };
  const valid = { ...result, checkers: passed, valid: true, interrupted: false, ops } as const;
  expect(`\n${summary(valid, canvas(80))}\n`).toBe(`
VALID  all 2 checkers passed
raft, workload register, environment sim, seed 9007199254740991, planted bug
overwritten-entry-acknowledged, 64 nodes, 1,000 clients, 12,345.5 operations/s
for 800 s

Operations       invoked        ok      fail      info
  cas                  1         0         0         1
  write            4,321     4,300         1        20

Latency (ms)         p50       p95       p99       max
  cas               0.40      3.00      40.0   123,456
  read              1.00      2.00      3.00      4.00

Zone p50 (ms)        cas      read
  eu                0.40      1.00
  us             123,456         -

Faults        partition:majorities-ring 1,234,567 times (98,765,432 messages
              dropped); disk:slow-sync once (no effect); 1 leader change
Served        74% of 13 min 20 s (3 outages, longest 2 min 3 s); 4,300 of 4,322
              operations ok
Not tried     nemesis pause, kill; clock faults do not reach timers of the
              kernel
Partitions    clients with the minority: no success at all (longest gap 2 min 3
              s); clients with the majority: no success for 1 min 40 s
Cluster       0 leaders deposed, highest term 9, 123,456,789 messages sent, 1
              kill

Speed         27 h 47 min of the run in 9 min 3 s (184 times real time)
Stored        store/raft-register/2026-01-01T00-00-00.000Z-123456
Planted bug   it did not show in this run; this command finds a run that shows
              it:
              npx --no-install harness bugs raft \\
                --bug overwritten-entry-acknowledged
Replay        npx --no-install harness test --seed 9007199254740991 \\
                --nemesis partition:majorities-ring,clock:strobe,packet:loss \\
                --nemesis-interval 0.25 --bug overwritten-entry-acknowledged \\
                --nodes 64 --concurrency 1000 --rate 12345.5

Verdict       VALID: no violation in 1 run
`);
});

test('the summary of an interrupted run shows how far it came', () => {
  expect(summary(result, canvas(80))).toMatch(
    /^INVALID {2}2 of 5 checkers passed, interrupted after 27 h 47 min of 13 min 20 s;\nonly this part was judged\n/,
  );
});

test('a run that is not valid ends with its verdict and the next command', () => {
  const ending = (because: string) =>
    summary({ ...result, valid: 'unknown', checkers: { stats: { valid: 'unknown', because } } }, canvas(80))
      .split('\n\n')
      .at(-1);
  expect(ending('No read succeeded.\nDetails')).toBe(
    'Verdict       UNKNOWN (stats): No read succeeded.\nExplain       npx --no-install harness inspect',
  );
  expect(ending('word '.repeat(500))).toMatch(/^(?:.+\n){4,5}.+ \.\.\.\nExplain .+$/);
});

describe('a witness', () => {
  test('marks the impossible operation and wraps long texts in their column', () => {
    expect(`\n${operationLines(finding, canvas(80), 0).join('\n')}\n`).toBe(`
These 3 operations are enough to show it, whichever others took effect:
  from (s)  to (s)  client  operation
    1.0000  2.0000   12345  write 1 220
    2.0000  3.0000   12345  txn [[w x 1] [r y nil] [w z 3] [r x 1] [w a-key-with
                            -a-name-that-goes-on-and-on-without-any-space 4]]
    3.0000  4.0000   12345  read 1 -> 221  <- impossible
`);
  });

  test('shows positions for a history without times', () => {
    const operations = [
      { id: 1, role: 'culprit', process: 0, fromNs: 1, toNs: 2, completion: 2, text: 'read -> 1' },
      { id: 3, role: 'evidence', process: 1, fromNs: 3, text: 'write 1' },
    ];
    expect(`\n${operationLines({ ...finding, facts: {}, operations }, canvas(80), 0).join('\n')}\n`).toBe(`
The operations:
  call  return  client  operation
     1       2       0  read -> 1  <- impossible
     3     ...       1  write 1 (outcome unknown)
`);
  });

  test('shows twelve operations: those with a role of their own, and the last ones', () => {
    const operations = Array.from({ length: 20 }, (_, id) => {
      return { id, role: id === 0 ? 'source' : 'evidence', process: 0, fromNs: id, toNs: id, text: `op ${id}` };
    });
    const lines = operationLines({ ...finding, operations }, canvas(80), 2)
      .join('\n')
      .split('\n');
    expect(lines[1]).toBe('    (8 earlier operations not shown)');
    const ids = lines.flatMap((line) => /op (\d+)$/.exec(line)?.[1] ?? []).map(Number);
    expect(ids).toEqual([0, ...operations.slice(9).map(({ id }) => id)]);
  });
});

test('the table of bugs leaves out columns in a narrow terminal, but never the names', () => {
  const head = (width: number) => huntReport(hunted, { all: 2, wallMs: 1 }, canvas(width)).split('\n')[0]?.split(/ +/);
  expect(head(100)).toEqual(['bug', 'found', 'by', 'seed', 'virtual', 'wall', 'ops']);
  expect(head(72)).toEqual(['bug', 'found', 'by', 'seed', 'virtual', 'wall']);
  expect(head(60)).toEqual(['bug', 'found', 'by', 'seed']);
  expect(head(40)).toEqual(['bug', 'found', 'by']);
});

describe('a store that is not linearizable', () => {
  const consistencyVerdict = (valid: boolean) => ({
    valid: true as const,
    evidence: { levels: { linearizable: valid, causal: true }, says: 'Not linearizable, but causally consistent: so.' },
  });
  test.each([
    [consistencyVerdict(false), 'Consistency   Not linearizable, but causally consistent: so.'],
    [consistencyVerdict(true), undefined],
    [{ valid: 'unknown' as const, because: 'No read completed.' }, undefined],
    [undefined, undefined],
  ])('has its consistency level in the summary: %j', (consistency, line) => {
    const all = consistency === undefined ? checkers : { ...checkers, consistency };
    const text = summary({ ...result, checkers: all }, canvas(80));
    expect(text.split('\n').find((each) => each.startsWith('Consistency'))).toBe(line);
  });

  test.each([
    [['linearizable'], undefined],
    [
      ['causal', 'monotonic-reads'],
      '  its registers were causally consistent and monotonic-read consistent in all 50 runs',
    ],
    [[], '  no consistency level held in all 50 runs'],
    [null, undefined],
  ] as const)('has the level that held in every run in the results of harness verdicts: %j', (levels, line) => {
    const claim = tried.find(({ name }) => name === 'violated');
    if (claim === undefined) throw new Error('no such claim');
    const text = verdictsReport([{ ...claim, levels }], { all: 1, seeds: 50, wallMs: 1 }, canvas(100));
    expect(text.split('\n').find((each) => / in all 50 runs$/.test(each))).toBe(line);
  });
});

test('the table of verdicts leaves out columns in a narrow terminal, but never the claim and the observed verdict', () => {
  const head = (width: number) =>
    verdictsReport(tried, { all: 2, seeds: 9, wallMs: 1 }, canvas(width)).split('\n')[0]?.split(/ +/);
  expect(head(80)).toEqual(['claim', 'expected', 'observed', 'valid', 'invalid', 'unknown', 'seed']);
  expect(head(66)).toEqual(['claim', 'expected', 'observed', 'invalid', 'seed']);
  expect(head(44)).toEqual(['claim', 'observed']);
});

test('the totals count the bugs that were found, and those that were not searched for', () => {
  const [found, missed] = hunted;
  const totals = (bugs: typeof hunted, all: number, wallMs = 123_456) =>
    huntReport(bugs, { all, wallMs }, canvas(80)).split('\n').at(-1);
  expect(found && totals([found], 1)).toBe('1 of 1 planted bug found in 2 min 3 s');
  expect(totals(hunted, 2)).toBe('1 of 2 planted bugs found in 2 min 3 s');
  expect(missed && totals([missed], 17, 0.4)).toBe(
    '0 of 1 planted bug found in 0.40 ms; interrupted before the other 16',
  );
});
