/** What keeps a simulated run short: its limit of steps, and the end of a storm. */
import { expect, test } from 'vitest';
import { loadOverNs } from '../../../checkers/nemesis.ts';
import { stepsIn } from '../../../nemesis/adversary/index.ts';
import { raft } from '../../../targets/raft/index.ts';
import type { Runtime } from '../../../targets/runtime.ts';
import type { RunOptions } from '../../../targets/target.ts';
import { FixedDraws, type FixedOptions } from '../../campaign/draws/index.ts';
import { targetNamed } from '../../definitions/names.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { tinyRun } from '../../testing/search/event-faults.ts';

test.each(['none', 'partition@0.2'])('--step-limit ends the load with nemesis %s', async (nemesis) => {
  const run = (stepLimit: number) => tinyRun('raft', { nemesis, nodes: 3, rate: 50, timeLimitSeconds: 60, stepLimit });
  const [short, long] = [await run(500), await run(1_500)];
  expect(short.result).toMatchObject({ valid: true, replay: expect.stringContaining('--step-limit 500') });
  expect(loadOverNs(short.history)).toBeLessThan(loadOverNs(long.history) ?? 0);
  expect(long.result.virtualMs).toBeLessThan(30_000);
});

test.each([
  [{ stepLimit: 0.5 }, 'a whole number above 0'],
  [{ stepLimit: 9, env: 'local' }, 'use --time-limit'],
])('%j is refused', (options, text) => {
  expect(() => planOf({ ...DEFAULTS, seed: 1, ...options })).toThrow(text);
});

test.each<[FixedOptions, number]>([
  [{}, 1],
  [{ nemesis: 'kill' }, 1],
  [{ nemesis: 'adversary:steps=70' }, 1],
  [{ timeLimitSeconds: 9 }, 0],
])('with %j, each drawn run has %d bounds of steps', (fixed, bounds) => {
  const plans = new FixedDraws(targetNamed('raft'), fixed).plans(1);
  for (let run = 0; run < 30; run++) {
    const { stepLimit, nemesis } = plans.next().value;
    expect([stepLimit, stepsIn(nemesis)].filter(Boolean)).toHaveLength(bounds);
  }
});

function spin({ timers }: Runtime, ms: number): void {
  const again = (): void => void timers.after(ms, again);
  again();
}

function circulate({ network, self }: Runtime): void {
  network.receive((_from, bytes) => network.send(self, bytes));
  for (let sent = 0; sent < 1_000; sent++) network.send(self, Uint8Array.of(0));
}

test.each<[string, number, (runtime: Runtime) => void]>([
  ['a timer without a delay', 1_000, (runtime) => spin(runtime, 0)],
  ['a timer of a microsecond', 0, (runtime) => spin(runtime, 0.001)],
  ['messages that circulate in the recovery', 3_000, circulate],
])('a storm by %s ends the run as unknown', async (_, atMs, begin) => {
  const { claims, variants, monitor, bugs, ...plain } = raft;
  const start = (runtime: Runtime, options: RunOptions) => {
    runtime.timers.after(atMs, () => begin(runtime));
    return raft.start?.(runtime, options);
  };
  const { result } = await tinyRun(
    { ...plain, name: 'own', start },
    { nodes: 3, nemesis: 'none', timeLimitSeconds: 3 },
  );
  expect(result).toMatchObject({
    valid: 'unknown',
    checkers: { simulation: { because: expect.stringContaining('A storm of') } },
  });
  expect(result.virtualMs).toBeLessThan(20_000);
});
