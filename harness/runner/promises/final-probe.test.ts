/** Which plans have a final probe, and what it records. The runs are simulated, so they ask for it. */
import { expect, test } from 'vitest';
import { decisionsIn, faultsIn, isHealing } from '../../../histories/faults.ts';
import { raft } from '../../../targets/raft/index.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import type { RunOptions } from '../../../targets/target.ts';
import { targetOf } from '../../definitions/target.ts';
import { planIn } from '../../plan/stored-plan.ts';
import { planWith } from '../../testing/runner.ts';
import { tinyRun } from '../../testing/search/event-faults.ts';

const { claims, variants, monitor, bugs, ...plain } = raft;
const own = { ...plain, name: 'own', promises: { majorityServes: true } };
const PROBED = { nodes: 3, nemesis: 'kill:follower@1.2', recoverySeconds: 4, finalProbe: true };

test.each([
  [{}, {}, true],
  [{}, { failoverSeconds: 0 }, true],
  [{ promises: {} }, {}, undefined],
  [{ variants: [{ workloads: ['register'], settings: {}, faults: ['kill'] }] }, {}, undefined],
  [{}, { nemesis: 'none' }, undefined],
  [{}, { nemesis: 'trials:kill-all+no-probe' }, undefined],
  [{}, { env: 'sim' }, undefined],
])('with %j and %j, finalProbe is %s, also in the stored plan', (fields, options, expected) => {
  const target = targetOf({ ...own, ...fields });
  const plan = planWith({ target, env: 'local', nodes: 3, nemesis: 'kill', ...options });
  const stored = planIn(JSON.parse(JSON.stringify(plan)), 'plan.json', target);
  expect([plan.finalProbe, stored.finalProbe]).toEqual([expected, expected]);
});

test.each([
  ['kill:all@1', 3],
  ['trials:kill-all+rounds=1', 5],
])('after %s of %i nodes, each one is needed during a recorded pause', async (nemesis, nodes) => {
  const { result, history } = await tinyRun(own, { ...PROBED, nemesis, nodes, timeLimitSeconds: 3 });
  expect(result).toMatchObject({ valid: true, checkers: { majority: { valid: true } } });
  expect(String(result.tested?.notReached)).not.toContain('final probe');
  const probes = faultsIn(history).filter(({ event }) => event.nemesis === 'pause:bystanders');
  const paused: string[][] = probes.map(({ event }) => Object(event.decision).nodes);
  expect(paused[0]).toHaveLength((nodes - 1) / 2);
  expect(paused.flat().filter((node) => paused.every((out) => out.includes(node)))).toEqual([]);
  for (const { fromNs, toNs } of probes) {
    expect(history.some(({ type, f, time }) => type === 'ok' && f !== 'read' && time > fromNs && time <= toNs)).toBe(
      true,
    );
    expect(history.find((op) => isHealing(op, 'done'))?.time).toBeGreaterThan(toNs);
  }
});

test('a probe that a dead member prevents is listed as not tried', async () => {
  let starts = 0;
  const start = (runtime: Runtime, options: RunOptions) => {
    if (++starts > PROBED.nodes) throw new Error('cannot start again');
    return raft.start?.(runtime, options);
  };
  const { result } = await tinyRun({ ...own, start }, { ...PROBED, failFast: false });
  expect(result.tested?.notReached).toContain('the final probe of a former victim, because a member was down');
});

test.each([false, true])('a victim that stays behind is named, and the pause ends (failFast: %s)', async (failFast) => {
  const started = new Set();
  const start = (runtime: Runtime, options: RunOptions) => {
    const isRestart = started.has(runtime.self);
    started.add(runtime.self);
    return isRestart ? { status: () => ({ role: 'follower', primary: false }) } : raft.start?.(runtime, options);
  };
  const { result, history } = await tinyRun({ ...own, start }, { ...PROBED, failFast });
  const { nodes } = Object(decisionsIn(history)[0]?.decision);
  expect(result.checkers.majority).toMatchObject({ finding: { kind: 'replica-left-behind', nodes } });
  expect(history.findLast(({ f }) => f.includes('pause'))?.f).toMatch(/^(stop|heal)-pause/);
});
