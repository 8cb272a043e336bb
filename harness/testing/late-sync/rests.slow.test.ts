/** The promise `powerFailureLosesSeconds` under workloads whose checkers know nothing of losses: a user's own one, and locks. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { run, search, type TestOptions } from '../../index.ts';
import { notValid } from '../../runner/result.ts';
import { shrink } from '../../search/shrink.ts';
import { firstFailure, follow } from '../search/event-faults.ts';

const store = mkdtempSync(join(tmpdir(), 'harness-rests-'));
afterAll(() => rmSync(store, { recursive: true, force: true }));

function storeOf(
  workload: string,
  { syncMs = 500, flaw = 'none', promises = { powerFailureLosesSeconds: 0.6 } as object } = {},
) {
  const command = `node "${join(import.meta.dirname, 'server.mjs')}" {{address}} {{directory}} ${syncMs} ${flaw}`;
  const common = { name: 'late-sync', nodes: [1, 1], ports: 8080, local: { command }, promises, recovery: 4 };
  const isOwn = workload === 'numbers';
  const file = join(mkdtempSync(join(store, 'target-')), isOwn ? 'target.mjs' : 'target.json');
  const own = `import own from ${JSON.stringify(join(import.meta.dirname, 'fixtures/numbers.ts'))};
export default { ...own, ...${JSON.stringify(common)} };`;
  writeFileSync(
    file,
    isOwn ? own : JSON.stringify({ ...common, workloads: [workload], wrapper: { request: 'POST /' } }),
  );
  return file;
}

const LOAD = { seed: 1, timeLimitSeconds: 6, rate: 30, nemesis: 'disk:lose-unsynced', nemesisIntervalSeconds: 1 };
const NEVER = { syncMs: 1e9 };
const runWith = (file: string, more?: TestOptions) => run(file, { ...LOAD, store, ...more });

describe.each(['numbers', 'fenced-lock'])('%s', (workload) => {
  test('a store that syncs in time passes, and has its promise tested', async () => {
    const { checkers } = await runWith(storeOf(workload));
    expect([notValid(checkers), checkers['loss-bound']?.valid]).toEqual([[], true]);
  });

  test('a store that never syncs fails', async () => {
    expect((await runWith(storeOf(workload, NEVER))).valid).toBe(false);
  });

  test('a crash point cannot wait for a rest, so only the start of the node is judged after it', async () => {
    const crashes = { nemesis: 'crash:torn' };
    const { checklist = [] } = await runWith(storeOf(workload), crashes);
    expect(checklist.filter(({ state }) => state === 'undecided' || state === 'broken')).toEqual([]);
    expect((await runWith(storeOf(workload, { flaw: 'strict-tail' }), crashes)).checkers.nodes?.valid).toBe(false);
  });
});

test('the loss of what a worker has done during the rest is unknown, unless older writes are lost, too', async () => {
  const { valid, checkers } = await runWith(storeOf('numbers', { flaw: 'works' }));
  expect([valid, checkers.once]).toMatchObject([
    'unknown',
    { nothingToJudge: false, because: expect.stringContaining('n1 changed log while the load rested') },
  ]);
  expect((await runWith(storeOf('numbers', { ...NEVER, flaw: 'works' }))).valid).toBe(false);
});

test('without the promise, the failure offers it', async () => {
  const { checkers } = await runWith(storeOf('numbers', { promises: {} }));
  expect(notValid(checkers)[0]?.[1].because).toContain('promises: { powerFailureLosesSeconds: 2 }');
});

test('other faults have an effect between the rests, and the run is still judged', async () => {
  const nemesis = 'disk:lose-unsynced@0.7,disk:hang@1';
  const { checkers } = await runWith(storeOf('numbers'), { nemesis, timeLimitSeconds: 20 });
  expect([notValid(checkers), checkers['loss-bound']?.valid]).toEqual([[], true]);
});

test('a search finds a store that cannot start again', async () => {
  const { checkers } = await search(storeOf('numbers', { flaw: 'strict-tail' }), { runs: 12, jobs: 1, store });
  expect(checkers.nodes?.valid).toBe(false);
});

test('a shrunk run keeps the rest', async () => {
  const found = (await firstFailure(storeOf('numbers', NEVER), LOAD, 1)) ?? expect.unreachable();
  const { plan } = (await shrink(found)) ?? expect.unreachable();
  const { operations, faults } = plan.reproduction;
  const cutMs = faults[0]?.atMs ?? 0;
  expect(operations.filter(({ atMs }) => atMs < cutMs && atMs > cutMs - 600)).toEqual([]);
  expect((await follow(plan, found.target)).result.valid).toBe(false);
});
