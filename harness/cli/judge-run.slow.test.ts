/** `harness check` gives a stored run its own verdict, and never guesses what its target promised. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openRun } from '../../histories/index.ts';
import { judgeRun } from '../library/plans.ts';
import { expectRefusal, Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();

/** Transactions that only read see an empty database for the first 40 operations: serializable, but not strictly. */
const target = (isolation: string, more = '') => `import { workloads } from 'consistency-harness';
let [lists, count] = [];
export default {
  name: 'lists', nodes: [1, 1], isolation: '${isolation}', workloads: [workloads.listAppend()],
  start() { [lists, count] = [new Map(), 0]; },
  open: () => ({
    async invoke({ value }) {
      const seen = ++count < 40 && value.every(([f]) => f === 'r') ? new Map() : lists;
      return value.map(([f, key, element]) => {
        if (f === 'append') seen.set(key, [...(seen.get(key) ?? []), element]);
        return [f, key, f === 'append' ? element : (seen.get(key) ?? [])];
      });
    },
  }),
  ${more}
};`;

async function storedRun(text = target('serializable'), flags = '') {
  const file = sandbox.write('lists.ts', text);
  const { result } = await sandbox.json(`test --target ${file} --time-limit 1 --seed 1 ${flags}`);
  const edit = (name: string, fields: object): void => {
    const path = `${result.run}/${name}`;
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...fields }));
  };
  return { file, result, edit };
}

test('the promise of the run counts after the target has changed, also in the library', async () => {
  const { result } = await storedRun();
  expect(openRun(result.run).plan.promise).toEqual({
    level: 'serializable',
    workload: { ready: 'listAppend', options: {} },
  });
  sandbox.write('lists.ts', target('strict-serializable'));
  expect([result.valid, (await sandbox.json('check latest')).code]).toEqual([true, 0]);
  expect((await sandbox.run('check latest --level strict-serializable')).code).toBe(1);
  const plan = JSON.parse(readFileSync(`${result.run}/plan.json`, 'utf8'));
  const { history } = openRun(result.run).history();
  const gone = { ...plan, targetFile: { ...plan.targetFile, path: 'gone.ts' } };
  expect((await judgeRun(gone, history, undefined, new AbortController().signal)).valid).toBe(true);
});

test.each([
  ['serializable', 0],
  ['strict-serializable', 1],
])('an old plan of a %s target that is gone keeps its verdict, and is unknown without one', async (level, code) => {
  const { file, result, edit } = await storedRun(target(level));
  edit('plan.json', { promise: undefined });
  rmSync(file);
  expect(await sandbox.run('check latest')).toMatchObject({ code, err: expect.stringContaining('stored verdicts') });
  rmSync(`${result.run}/results.json`);
  expect(await sandbox.run('check latest')).toMatchObject({ code: 2, out: expect.stringContaining('--level') });
});

test('a general checker that the workload has replaced keeps its verdict if the target is gone', async () => {
  const stricter = `{ ...workloads.listAppend(), adjust: (general) => general.name !== 'stats' ? general
    : { ...general, check: async () => ({ valid: false, because: 'Too few appends.' }) } }`;
  const { file, result } = await storedRun(target('serializable').replace('workloads.listAppend()', stricter));
  expect(result.checkers.stats?.valid).toBe(false);
  rmSync(file);
  expect(await sandbox.run('check latest')).toMatchObject({ code: 1, out: expect.stringContaining('Too few appends') });
});

test('a general checker that the workload has relaxed blames no run if the target is gone', async () => {
  const lenient = `{ ...workloads.listAppend(), adjust: (general) => general.name !== 'exceptions' ? general
    : { name: 'tolerance', summary: 'Clients may crash.', check: async () => ({ valid: true }) } }`;
  const text = target('serializable')
    .replace('workloads.listAppend()', lenient)
    .replace('const seen =', 'if (count === 5) { count++; null.crash(); } const seen =');
  const { file, result } = await storedRun(text);
  expect([result.valid, readFileSync(`${result.run}/history.jsonl`, 'utf8').includes('crash: ')]).toEqual([true, true]);
  rmSync(file);
  expect((await sandbox.run('check latest')).code).toBe(0);
  rmSync(`${result.run}/results.json`);
  expect(await sandbox.run('check latest')).toMatchObject({ code: 2, out: expect.not.stringContaining('exceptions') });
});

test('a run with a nemesis of the target is checked', async () => {
  const text = target('serializable', 'nemeses: { poke: { invoke: () => 1 } },');
  const { result } = await storedRun(text, '--nemesis poke@0.1');
  expect((await sandbox.json('check latest')).result).toMatchObject({
    valid: true,
    checkers: { nemesis: result.checkers.nemesis },
  });
});

test('a run whose simulation was not faithful stays unknown', async () => {
  const { edit } = await storedRun(target('strict-serializable'));
  edit('results.json', { checkers: { simulation: { valid: 'unknown', because: 'A node used a thread.' } } });
  expect((await sandbox.json('check latest')).code).toBe(2);
});

test.each([
  [{ level: 'best', workload: 'own' }, /plan\.json: expected promise to have/],
  [{ workload: { ready: 'tickets', options: {} } }, /no workloads\.tickets/],
])('the promise %j is refused', async (promise, sentence) => {
  (await storedRun()).edit('plan.json', { promise });
  expectRefusal(await sandbox.run('check latest'), sentence);
});
