/** The way of a log line from the runner through the store into the report. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readMergedLog } from '../../../histories/runs/merged-log.ts';
import { NodeLog } from '../../../histories/runs/writers.ts';
import { RunWriter } from '../../runner/storing/run-writer.ts';
import { planWith, withStore } from '../../testing/runner.ts';
import { reportedLog } from './log.ts';

test('lines of real nodes get the time of the run, and the log of each node stays as it is', () =>
  withStore(async (store) => {
    const writer = RunWriter.create({ ...planWith({}), env: 'local' }, store, expect.fail);
    writer.useClock({ now: () => 2e9 });
    writer.log('n1', 'db: a\nb');
    writer.log('n2', '1.900000 db ended');
    writer.log('n2', '1700000000.000000 its own clock');
    writer.close();
    expect(readFileSync(join(writer.path ?? '', 'nodes/n1.log'), 'utf8')).toBe('db: a\nb\n');
    expect(readMergedLog(writer.path ?? '').lines).toEqual([
      { timeNs: 1.9e9, node: 'n2', text: 'db ended' },
      { timeNs: 2e9, node: 'n1', text: 'db: a' },
      { timeNs: 2e9, node: 'n1', text: 'b' },
      { timeNs: 2e9, node: 'n2', text: '1700000000.000000 its own clock' },
    ]);
  }));

test('the lines of an earlier release have no time', () =>
  withStore(async (run) => {
    mkdirSync(join(run, 'nodes'), { recursive: true });
    writeFileSync(join(run, 'nodes/n1.log'), '3.000000 db ended\ndb: ready\n');
    const { lines, notes } = reportedLog(readMergedLog(run), 0);
    expect(lines[1]).toEqual({ timeNs: 3e9, node: 'n1', text: 'db: ready', isUntimed: true });
    expect(notes).toEqual([expect.stringContaining('without a time')]);
  }));

test.each(['flush', 'close'] as const)('a log above its limit has its end after %s, and tells of its gap', (end) =>
  withStore(async (run) => {
    const log = new NodeLog(join(run, 'merged.log'), 100);
    for (let second = 1; second <= 99; second++) log.write(`${second}.000000 n1 text`);
    log[end]();
    const { lines, gaps } = readMergedLog(run);
    log.close();
    expect(lines.at(-1)?.timeNs).toBe(99e9);
    expect(gaps).toEqual([expect.stringMatching(/^merged.log .* lack/)]);
  }),
);

test('a report keeps rare lines and those near the violation, without passwords and control characters', () => {
  const rare = '\u001b[31mno pg://me:hunter@db\u001b[0m \u0008';
  const lines = Array.from({ length: 6_000 }, (_, at) => ({
    timeNs: at,
    node: 'n1',
    text: at === 7 ? rare : `beat ${at}`,
  }));
  const log = reportedLog({ lines, gaps: [] }, 6_000);
  expect(log.lines.slice(0, 3).map(({ text }) => text)).toEqual(['beat 0', 'no pg://me:***@db \\u0008', 'beat 1002']);
  expect(log.notes).toEqual([expect.stringContaining('5,000 of 6,000 lines')]);
});
