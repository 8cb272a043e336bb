/** `harness check` gives small histories of transactions the right verdict, and explains it truthfully. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { historyOf, type Txn } from '../../checkers/testing/isolation/history.ts';
import { judgeTransactions } from '../actions/check/judge-transactions.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const FOLDER = fileURLToPath(new URL('../../histories/fixtures/answers/', import.meta.url));

const files: readonly (readonly [command: string, valid: boolean | 'unknown', says?: RegExp])[] = [
  ['delete-then-read.edn', true],
  ['delete-then-read.edn --model rw-register', true],
  ['retry-after-failure.edn', true],
  ['registers-begin-at-0.edn', 'unknown', /if it began at 0; use --model rw-register:0\./],
  ['registers-begin-at-0.edn --model rw-register:0 --level serializable', true],
  ['row-read-before-own-insert.edn', false, /^Read of a later write: T2 /],
  ['row-returned-twice.jsonl', false, /T2 read 5 in key 1 twice/],
  ['fractured-behind-later-append.edn --level read-atomic', false, /^Fractured read: T4 read T0's append of 10 /],
  ['writes-interleaved.edn --level read-uncommitted', false, /^Dirty write \(G0\): T0 and T1 /],
  ['update-over-blind-append.edn --level cursor-stability', false, /^Lost update: .* T1's append of 10 came between/],
  ['lost-update-with-itself.edn --level cursor-stability', false, /^Lost update: T3 read key 1 as 5 and as 6, /],
  ['lists-explained-as-registers.edn --level snapshot-isolation', false, /T0 and T1 both appended to key 3\./],
  ['write-skew-blamed.edn --level snapshot-isolation', false, /^Long fork .*: T6, T8, T7 and T9 fit into no order/],
  ['stale-read-named-long-fork.edn', false, /\(G-single-item-realtime\): T4 read key 1 as 5 although T2 had replaced/],
  ['late-write-skew.edn.gz --level serializable', false, /^Write skew \(G2-item\): T4002 and T4003 /],
  ['late-write-skew.edn.gz --level snapshot-isolation', true],
  ['late-write-skew.edn.gz --time-limit 0.000001', 'unknown', /time limit was reached/],
];

test.for(files)('%s is %s', async ([command, valid, says]) => {
  const [file, ...flags] = command.split(' ');
  const { out } = await sandbox.run(['check', `${FOLDER}${file}`, ...flags, '--json']);
  const because = says === undefined ? {} : { because: expect.stringMatching(says) };
  expect(JSON.parse(out)).toMatchObject({ valid, ...because });
});

const alone = (process: number, ...ops: Txn[1]): readonly Txn[] => [[process, ops]];

test('no level holds if all transactions have failed', async () => {
  const { valid, isolation } = await judgeTransactions(historyOf([[1, [['w', 'x', 1]], 'fail']]), 'x', 'serializable');
  expect(new Set([valid, ...Object.values(isolation.levels)])).toEqual(new Set(['unknown']));
});

test('names the first value of each register if they differ', async () => {
  const history = historyOf(alone(1, ['r', 'x', 7], ['r', 'y', 8], ['r', 'z', null]));
  expect(await judgeTransactions(history, 'x', 'serializable')).toMatchObject({
    valid: 'unknown',
    because: expect.stringContaining(`--model 'rw-register:{"x":7,"y":8}'`),
  });
  expect((await judgeTransactions(history, 'x', 'serializable', { first: { x: 7, y: 8 } })).valid).toBe(true);
  expect((await judgeTransactions(history, 'x', 'serializable', { first: null })).valid).toBe(false);
});

test('explains a violation in registers that begin at 0 by that violation', async () => {
  const history = historyOf(alone(1, ['r', 'x', 0], ['w', 'x', 1]), alone(2, ['r', 'x', 0], ['w', 'x', 2]));
  expect(await judgeTransactions(history, 'x', 'serializable')).toMatchObject({
    valid: false,
    because: 'Lost update: T0 and T2 both read key "x" as 0, and then both wrote it.',
    notes: [expect.stringContaining('taken to begin at 0')],
  });
});

test('a read of nil after a delete and a later write is stale', async () => {
  const history = historyOf(...[5, null, 6].map((value) => alone(1, ['w', 'x', value])), alone(2, ['r', 'x', null]));
  expect((await judgeTransactions(history, 'x', 'strong-session-serializable')).valid).toBe(true);
  expect(await judgeTransactions(history, 'x', 'strict-serializable')).toMatchObject({
    valid: false,
    because: expect.stringMatching(
      /G-single-item-realtime.*T6 read key "x" as nil although T4 had replaced that with 6/,
    ),
  });
});

test('a history in which nothing was observed passes at no level', async () => {
  const append = (type: string) => `{:type :${type} :f :txn :process 0 :value [[:append 1 1]]}\n`;
  const file = sandbox.write('only-appends.edn', append('invoke') + append('ok'));
  const { code, out } = await sandbox.run(`check ${file} --json`);
  const { level, levels, anomalies } = JSON.parse(out);
  expect([code, levels[level], anomalies]).toEqual([2, 'unknown', []]);
  expect(Object.values(levels)).not.toContain(true);
  const chosen = await sandbox.run(`check ${file} --checker isolation,linearizable --json`);
  expect(JSON.parse(chosen.out).checkers).toMatchObject({ isolation: { valid: 'unknown' } });
});
