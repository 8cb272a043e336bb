/** Tests of the nemesis loop: the events that it records, the times of the faults, and how it ends. */
import { describe, expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import type { FaultOp, Nemesis } from '../../../nemesis/nemesis.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { idleCluster, sleep } from '../../testing/runner.ts';
import { Recorder } from '../clients/interpreter.ts';
import { NemesisLoop } from './nemesis-loop.ts';

/** A nemesis that starts and stops its fault in turn. `invoked` lists the decisions that it carried out. */
function fake(name: string, { lastsMs = 0, fails = false } = {}) {
  const invoked: FaultOp[] = [];
  const cluster = { current: undefined as Awaited<ReturnType<typeof idleCluster>> | undefined };
  const nemesis: Nemesis = {
    name,
    summary: '',
    needs: [],
    bites: 'bites',
    next: (view, previous, random) => ({
      f: previous?.f === `start-${name}` ? `stop-${name}` : `start-${name}`,
      value: { nemesis: name, nodes: [random.pick(view.nodes)] },
    }),
    async invoke(_faults, op) {
      invoked.push(op);
      if (cluster.current !== undefined && lastsMs > 0) await sleep(cluster.current, lastsMs);
      if (fails) throw new Error(`${name} failed`);
      return { bites: invoked.length, detail: { seen: true } };
    },
    heal: async () => ({ bites: 100 }),
  };
  return { nemesis, invoked, cluster };
}

async function loopOf(fakes: readonly ReturnType<typeof fake>[], seed = 1) {
  const cluster = await idleCluster();
  for (const one of fakes) one.cluster.current = cluster;
  const recorder = new Recorder({ now: () => cluster.clock.now(), sink: () => {} });
  const nemeses = fakes.map(({ nemesis }) => nemesis);
  const loop = new NemesisLoop({ cluster, recorder, nemeses, intervalSeconds: 1, random: randomOf(seed) });
  const runFor = async (ms: number) => {
    cluster.clock.at(ms * 1e6, () => loop.stop());
    await cluster.drive(loop.run());
  };
  return { cluster, loop, recorder, runFor };
}

const fieldsOf = (op: Op | undefined) => op?.value as { readonly [name: string]: Json | undefined } | undefined;

describe('each fault', () => {
  test('is recorded as two events: the decision and the outcome', async () => {
    const one = fake('one', { lastsMs: 10 });
    const { recorder, runFor } = await loopOf([one]);
    await runFor(10_000);
    const { history } = recorder;
    // The time between two decisions is 0.5 to 1.5 seconds.
    expect(one.invoked.length).toBeGreaterThan(6);
    expect(history).toHaveLength(2 * one.invoked.length);
    one.invoked.forEach((op, index) => {
      const [before, after] = [history[2 * index], history[2 * index + 1]];
      expect(before).toMatchObject({
        process: 'nemesis',
        type: 'info',
        f: op.f,
        value: { nemesis: 'one', decision: op.value },
      });
      expect(after).toMatchObject({
        f: op.f,
        value: { nemesis: 'one', decision: op.value, bites: index + 1, detail: { seen: true } },
      });
      expect(fieldsOf(before)).not.toHaveProperty('bites');
      expect((after?.time ?? 0) - (before?.time ?? 0)).toBe(10e6);
      expect(op.f).toBe(index % 2 === 0 ? 'start-one' : 'stop-one');
    });
  });

  test('has the name of its nemesis, and each nemesis sees its own previous decision', async () => {
    const fakes = [fake('one'), fake('two')];
    const { recorder, runFor } = await loopOf(fakes);
    await runFor(10_000);
    for (const { invoked, nemesis } of fakes) {
      expect(invoked.map(({ f }) => f)).toEqual(
        invoked.map((_, i) => `${i % 2 === 0 ? 'start' : 'stop'}-${nemesis.name}`),
      );
      const mine = recorder.history.filter((op) => fieldsOf(op)?.nemesis === nemesis.name);
      expect(mine).toHaveLength(2 * invoked.length);
    }
  });

  test('depends only on the seed', async () => {
    const decided = async (seed: number) => {
      const { recorder, runFor } = await loopOf([fake('one'), fake('two')], seed);
      await runFor(10_000);
      return JSON.stringify(recorder.history);
    };
    expect(await decided(1)).toBe(await decided(1));
    expect(await decided(1)).not.toBe(await decided(2));
  });
});

describe('the loop', () => {
  test('stops at once while it waits for the next fault', async () => {
    const { cluster, runFor } = await loopOf([fake('one')]);
    await runFor(100);
    expect(cluster.clock.now()).toBe(100e6);
  });

  test('completes and records the current fault before it stops', async () => {
    const one = fake('one', { lastsMs: 60_000 });
    const { recorder, runFor, cluster } = await loopOf([one]);
    await runFor(2_000);
    expect(cluster.clock.now()).toBeGreaterThan(60_000e6);
    expect([one.invoked.length, recorder.history.length]).toEqual([1, 2]);
  });

  test('ends at once without nemeses', async () => {
    const { loop, recorder, cluster } = await loopOf([]);
    await cluster.drive(loop.run());
    await loop.heal();
    expect(recorder.history.map(({ f, value }) => [f, value])).toEqual([
      ['heal-all', { phase: 'start' }],
      ['heal-all', { phase: 'done' }],
    ]);
  });

  test('fails if a fault cannot be carried out, after recording the decision', async () => {
    const { recorder, runFor } = await loopOf([fake('one', { fails: true })]);
    await expect(runFor(10_000)).rejects.toThrow('one failed');
    expect(recorder.history).toHaveLength(1);
  });
});
