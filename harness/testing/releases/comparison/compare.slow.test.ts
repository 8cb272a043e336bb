/** Compares two tiny builds, whose command prints what the test has chosen. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../built.ts';
import { Sandbox } from '../../cli.ts';
import { compareRows } from './compare.ts';
import { rowsOfBoth } from './rows.ts';
import { type Row, Side } from './side.ts';

const sandbox = new Sandbox();
type Answer = readonly [code: number, json?: object];

function sideOf(name: string, [code, json]: Answer): Side {
  for (const folder of ['bin', 'dist']) mkdirSync(sandbox.path(name, folder), { recursive: true });
  writeFileSync(sandbox.path(name, 'bin/harness.js'), "require('../dist/main.js');");
  writeFileSync(
    sandbox.path(name, 'dist/main.js'),
    `require('fs').appendFileSync(__dirname + '/../../calls', '${name} ');
    console.log(JSON.stringify(${JSON.stringify(json)}));
    process.exitCode = ${code};`,
  );
  return new Side(sandbox.path(name), { saved: sandbox.path('saved') });
}

interface Choices extends Partial<Row> {
  readonly listed?: string;
  readonly isLate?: boolean;
}

async function compare(before: Answer, now: Answer, { listed, isLate, ...row }: Choices = {}) {
  const lines: string[] = [];
  const code = await compareRows([{ name: 'row', words: [], tree: sandbox.path(), ...row }], {
    before: sideOf('before', before),
    now: sideOf('now', now),
    corrected: listed ? [{ because: 'It was wrong.', differences: [listed], rows: ['row'] }] : [],
    removed: /\.gone$/,
    only: /./,
    hasTime: () => !isLate,
    print: (line) => lines.push(line),
  });
  return { code, out: lines.join('\n') };
}

const VALID: Answer = [0, {}];
const INVALID: Answer = [1, {}];
const listed = 'exit 0 -> 1';

const withNemesis = (nemesis: object) => ({ checkers: { nemesis } });
const NO_CHECKERS = { checkers: {} };
const withEvidence = (evidence: object): Answer => [1, { checkers: { linearizable: { evidence } } }];
const withLatency = (latencyMs: object): Answer => [1, { checkers: { availability: { evidence: { latencyMs } } } }];

test.each<[string, number, Answer, Answer, Choices]>([
  ['1 same', 0, [0, { a: [{ b: 1 }] }], [0, { a: [], c: 1 }], {}],
  ['1 same', 0, [0, { plan: { gone: true } }], [0, { plan: {} }], {}],
  ['lost a[].level', 1, [0, { a: [{}, { level: 1 }] }], [0, { a: [{}] }], {}],
  ['1 same', 0, [1, { steps: [{ untilMs: 1 }] }], [1, { steps: [{}] }], { words: ['local'] }],
  ['1 same', 0, [1, withNemesis({ nothingToJudge: true })], [1, withNemesis({})], { words: ['local'] }],
  ['lost checkers.nemesis.nothingToJudge', 1, [1, withNemesis({ nothingToJudge: true })], [1, withNemesis({})], {}],
  ['1 corrected', 0, [1, withNemesis({})], [2, NO_CHECKERS], { words: ['local'], listed: 'exit 1 -> 2' }],
  ['lost checkers.nemesis', 1, [1, withNemesis({})], [2, NO_CHECKERS], { listed: 'exit 1 -> 2' }],
  ['lost checkers.nemesis', 1, [0, withNemesis({})], [0, NO_CHECKERS], { words: ['local'] }],
  ['lost steps', 1, [1, { steps: [] }], INVALID, { words: ['local'] }],
  ['lost steps[].untilMs', 1, [1, { steps: [{ untilMs: 1 }] }], [1, { steps: [{}] }], {}],
  ['1 same', 0, [0, { totals: { ways: { a: {} } } }], [0, { totals: { ways: { b: {} } } }], {}],
  ['lost totals.ways', 1, [0, { totals: { ways: { a: {} } } }], [0, { totals: {} }], {}],
  ['1 same', 0, withEvidence({ duplicated: { 7: 2, '"a.b"': 2 } }), withEvidence({ duplicated: { 8: 2 } }), {}],
  ['lost checkers.linearizable.evidence.duplicated', 1, withEvidence({ duplicated: { 7: 2 } }), withEvidence({}), {}],
  ['1 same', 0, withLatency({ write: {} }), withLatency({}), { words: ['local'] }],
  ['lost checkers.availability.evidence.latencyMs.write', 1, withLatency({ write: {} }), withLatency({}), {}],
  ['exit 0 -> 1', 1, VALID, INVALID, {}],
  ['exit 0 -> 254', 1, VALID, [254], {}],
  ['no result today', 1, INVALID, [1], {}],
  ['1 corrected', 0, VALID, INVALID, { listed }],
  ['lost level', 1, [0, { level: 1 }], INVALID, { listed }],
  ['stale in corrected.ts: exit', 1, VALID, VALID, { listed }],
  ['no such row', 1, VALID, VALID, { listed, name: 'other' }],
  ['no Redis', 2, VALID, VALID, { obstacle: 'no Redis' }],
  ['both versions refuse', 2, [254], [254], {}],
  ['both versions call it unknown', 2, [2, {}], [2, {}], {}],
  ['cannot read it', 2, [254], VALID, { isNew: true }],
  ['1 to do', 2, VALID, VALID, { isLate: true }],
])('prints "%s", and exits with %i', async (text, code, before, now, choices) => {
  expect(await compare(before, now, choices)).toEqual({ code, out: expect.stringContaining(text) });
});

test('runs a row again only with another build or other inputs', async () => {
  await compare(VALID, VALID);
  expect((await compare(VALID, VALID, { isLate: true })).code).toBe(0);
  expect((await compare(VALID, INVALID)).code).toBe(1);
  await compare(VALID, VALID, { files: { 'target.json': '{}' } });
  expect(readFileSync(sandbox.path('calls'), 'utf8')).toBe('before now now before now ');
});

test("reads each of today's tables, and no row names the checkout", async () => {
  const rows = await rowsOfBoth(resolve(root), resolve(root));
  const kinds = new Set(rows.filter(({ words }) => words.length > 0).map(({ name }) => name.split(':')[0]));
  expect([...kinds].join()).toBe(
    'history,format,killed run,own model,system,readiness,backend,lockstep,built-in,planted,identity,locked key,short recovery,pair,choice,disk error,hidden,threads,example',
  );
  expect(rows.filter(({ words, files }) => JSON.stringify([words, files]).includes(`${root}dist`))).toEqual([]);
});
