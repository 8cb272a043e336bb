/** What a stored run shows of the logs of its nodes. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { OpenedRun } from '../../histories/index.ts';
import type { Op } from '../../histories/op.ts';
import type { LogLine } from '../../histories/runs/merged-log.ts';
import { secondsToNs } from '../core/time.ts';
import { type Canvas, styleOf } from '../report/layout.ts';
import { standstillForms } from '../report/terminal/activity.ts';
import { storedActivity } from './activity/stored.ts';
import { kindOfLine, repeatedWarnings } from './log-lines.ts';

const NODES = ['n1', 'n2', 'n3'];
const paint = (code: number, text: string): string => `\u001b[${code}m${text}\u001b[0m`;
const coloured = (level: string, text: string): string =>
  `${paint(90, 'Jan  1 00:02:47.518364')} ${paint(33, level)} ${paint(1, text)}`;
const logged = (node: string, text: string, ...seconds: number[]): LogLine[] =>
  seconds.map((at) => ({ node, text, timeNs: secondsToNs(at) }));
const merged = (...all: LogLine[][]): LogLine[] => all.flat().sort((a, b) => a.timeNs - b.timeNs);

/** A fault from 10 s to 40 s. The run ends at 100 s. */
function historyOf(servedAt: number): readonly Op[] {
  const events = [
    { at: 10, process: 'nemesis', type: 'info' },
    { at: 40, process: 'nemesis', type: 'info' },
    { at: servedAt, process: 0, type: 'ok' },
    { at: 100, process: 0, type: 'info' },
  ] as const;
  return events
    .toSorted((a, b) => a.at - b.at)
    .map(({ at, process, type }, index) => ({ index, time: secondsToNs(at), process, type, f: 'write', value: null }));
}

test('the list of a node has no colour codes, and they protect no password', () => {
  const path = mkdtempSync(join(tmpdir(), 'log-lines-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  mkdirSync(join(path, 'nodes'));
  writeFileSync(join(path, 'nodes/n1.log'), `1.000000 ${paint(32, 'INF')} ${paint(36, 'password')}=hunter2\n`);
  const run = { path, plan: { env: 'local' }, messages: () => undefined } as unknown as OpenedRun;
  const told = { verdict: true, checker: undefined, headline: '', witness: [] };
  const { steps } = storedActivity(run, told, { history: historyOf(20), states: [], missing: [] }, 'n1');
  expect(steps.flatMap(({ entries }) => entries.filter(({ kind }) => kind === 'log'))).toEqual([
    { kind: 'log', text: 'INF password=***' },
  ]);
});

test('a word after a colour code belongs to the kind of its line', () => {
  const lines = ['opened', 'closed'].flatMap((word) => logged('n1', coloured('INF', word), 1));
  expect(new Set(lines.map(kindOfLine)).size).toBe(2);
});

test('a standstill quotes the warnings that go on, with their count since the last success', () => {
  const lines = merged(
    logged('n1', coloured('WRN', 'conflict at 7'), 15, 25, 50),
    logged('n2', coloured('WRN', 'conflict at 8'), 30, 70),
    logged('n3', '2027-01-10T11:06:01.561Z ERR push', 31, 51, 71),
    logged('n3', 'WARN no config file', 1, 21, 41, 61, 81),
    logged('n1', 'ERROR unreachable', 21, 31, 41, 42),
    logged('n1', 'ERROR once', 90),
    logged('n1', 'ERROR shutting down', 101, 102, 103),
    logged('n2', coloured('INF', 'tick'), 50, 60, 70, 80),
    logged('client-n1', 'ERROR timeout', 50, 60, 70, 80),
  );
  expect(repeatedWarnings(lines, historyOf(20), NODES)).toEqual({
    fromNs: secondsToNs(20),
    kinds: [
      { nodes: ['n1', 'n2'], count: 4, text: 'WRN conflict at 8' },
      { nodes: ['n3'], count: 3, text: 'ERR push' },
      { nodes: ['n3'], count: 4, text: 'WARN no config file' },
    ],
  });
  expect(repeatedWarnings(logged('n1', 'tick', 70, 80, 90), historyOf(20), NODES)).toBeUndefined();
});

test('if some operations succeed until the end, warnings count from the end of the last fault', () => {
  expect(repeatedWarnings(logged('n1', 'WARN behind', 30, 50, 70, 90), historyOf(99), NODES)).toMatchObject({
    fromNs: secondsToNs(40),
    kinds: [{ count: 3 }],
  });
});

test('even the shortest text of a standstill has the cause in a long warning', () => {
  const text = coloured(
    'WRN',
    `Replicate failed error={"error":"store: resource conflict"}${' field=value'.repeat(12)}`,
  );
  const warnings = repeatedWarnings(logged('n1', text, 50, 70, 90), historyOf(20), NODES);
  const canvas: Canvas = { style: styleOf(false), width: 80 };
  const forms = standstillForms({ of: 'original', atNs: 0, nodes: [], ...(warnings && { warnings }) }, canvas);
  for (const form of forms) {
    expect(form.replaceAll(/\s+/g, ' ')).toMatch(/since 20.000 s n1 \(3 times\): WRN Replicate .+resource conflict/);
    expect(form.split('\n').map((row) => row.length <= 80)).toEqual([true, true, true, true, true]);
  }
});
