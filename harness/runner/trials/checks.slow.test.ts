/** The checks of trials, on a store with one planted mistake for each kind of fault. */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { decisionsIn } from '../../../histories/faults.ts';
import type { Op } from '../../../histories/op.ts';
import { trialsIn } from '../../../histories/trials.ts';
import { DELAY, POWER, RESTART } from '../../../nemesis/decisions/fault-class.ts';
import { Sandbox } from '../../testing/cli.ts';
import { PLANTED_NODES, PLANTED_SERVICES, PLANTED_STORE } from '../../testing/planted-store.ts';
import { UNREADY_SYSTEMS } from '../../testing/unready-nodes.ts';
import { circumstancesOf } from '../bug/circumstances.ts';
import type { TestResult } from '../result.ts';

const sandbox = new Sandbox();

async function play(trials: string, flags: string, file = PLANTED_NODES) {
  sandbox.write('store.mjs', PLANTED_STORE);
  const nemesis = `trials:${trials}+no-probe+rounds=${trials.split('+').length}`;
  const { result } = await sandbox.json<TestResult>(
    `test --target ${sandbox.write('target.yaml', file)} --nemesis ${nemesis} --rate 20 --recovery 6 --op-timeout 1 --seed 1 --no-shrink ${flags}`,
  );
  const lines = readFileSync(`${result.run}/history.jsonl`, 'utf8').trim().split('\n');
  return { result, history: lines.map((line): Op => JSON.parse(line)) };
}

/** The guilty trial comes second. */
const MISTAKES = [
  ['restart', 'bad-network+kill-all+power-failure', RESTART],
  ['power', 'kill-all+power-failure+skewed-failover', POWER],
  ['signal', 'power-failure+stop-leader+hung-disk', RESTART],
  ['takeover', 'kill-all+isolate-leader+power-failure', DELAY],
] as const;
const WORKLOADS = ['set', 'log', 'rw-register', 'list-append'];

test.for(MISTAKES.flatMap((row) => WORKLOADS.map((workload) => [workload, ...row] as const)))(
  'a loss of the workload %s by the mistake %s is blamed on its trial',
  async ([workload, mistake, trials, faultClass]) => {
    const { result, history } = await play(trials, `--workload ${workload} --mistake ${mistake}`);
    expect([result.valid, result.tested?.trials?.failedIn]).toEqual([false, trials.split('+')[1]]);
    expect(circumstancesOf(result.checkers, history).near).toEqual([faultClass]);
    // The final reads do not wait the 6 s of recovery for the lost data again.
    const overNs = history.find(({ f }) => f === 'load-over')?.time ?? 0;
    expect((history.at(-1)?.time ?? 0) - overNs).toBeLessThan(6e9);
    expect(result.checkers.durability?.valid).toBe(workload === 'list-append' ? false : undefined);
  },
);

test.for(WORKLOADS)('a correct store passes the checks of the workload %s', async (workload) => {
  const { result, history } = await play('kill-then-power+isolate-leader+pause-leader', `--workload ${workload}`);
  expect(result).toMatchObject({ valid: true, tested: { leaderChanges: 0, trials: { begun: 3, failovers: 0 } } });
  const waits = trialsIn(history).flatMap((trial) => trial.waits);
  expect(waits.filter((wait) => wait.for === 'read-back' && wait.isMet)).toHaveLength(4);
  // It waits for a failover only once.
  expect(waits.filter((wait) => wait.for === 'new leader').map(({ ms }) => ms)).toEqual([6_000, 1_000]);
});

test.for([
  ['kill-then-power', '--mistake restart'],
  ['power-failure+stop-leader', '--mistake signal --read-back off'],
] as const)('a loss at a restart in %s is no loss at a power failure', async ([trials, flags]) => {
  const { result, history } = await play(trials, flags);
  expect(result.tested?.trials?.failedIn).toBe(trials.split('+').at(-1));
  expect(circumstancesOf(result.checkers, history).near).toEqual([RESTART]);
  expect(result.checkers.trials).toBeUndefined();
});

test('a store that is too slow for a check is not valid, because the later trials are missing', async () => {
  const { result } = await play('kill-all+isolate-leader', '--mistake slow');
  expect(result).toMatchObject({ valid: 'unknown', checkers: { trials: { valid: 'unknown' } } });
});

test('roles mean the contacted service, and its coordinator has trials', async () => {
  const { result, history } = await play('kill-keeper+isolate-leader', '--mistake takeover', PLANTED_SERVICES);
  expect(result.tested).toMatchObject({ leaderChanges: 1, trials: { failovers: 1, failedIn: 'isolate-leader' } });
  expect(decisionsIn(history).flatMap(({ phase, decision }) => (phase === 'start' ? decision : []))).toMatchObject([
    { nodes: ['keeper'] },
    { grudge: { 'db-1': ['keeper', 'db-2'] } },
  ]);
});

test('a real node that lives but never listens is quoted, and its trial is blamed', async () => {
  const file = `${PLANTED_NODES}\nready: { http: /status, within: 20 }`;
  const { result } = await play('kill-all+kill-leader', '--mistake start --env local --fabric proxy --fail-fast', file);
  expect(result.checkers.readiness).toMatchObject({
    because: expect.stringContaining('Error: found a gap between logs'),
    finding: { kind: 'node-not-ready', nodes: ['n2'] },
  });
  expect(result.tested?.trials).toMatchObject({ begun: 1, failedIn: 'kill-all' });
});

test.for(UNREADY_SYSTEMS)('$name exits with $code', async ({ files, flags, code }) => {
  for (const [name, text] of Object.entries(files)) sandbox.write(name, text);
  const ended = await sandbox.run(`test --target ${sandbox.path('target.json')} ${flags} --fabric proxy --seed 1`);
  expect(ended).toMatchObject({ code, out: expect.stringContaining('nodesReturn') });
});
