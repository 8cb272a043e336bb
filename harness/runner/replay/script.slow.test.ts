/**
 * Tests that a run follows a reproduction: operations, faults and messages at their times, and a list of events that
 * did not apply.
 */

import { describe, expect, test } from 'vitest';
import { openRun } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import type { Reproduction } from '../../plan/reproduction/reproduction.ts';
import { targetIn } from '../../plan/test.ts';
import { toReproductionPlan } from '../../search/shrink.ts';
import { operation, scriptedPlan, scriptedRun } from '../../testing/reproduction.ts';
import { brief, planWith, repeatable, withStore } from '../../testing/runner.ts';
import { runTest } from '../run.ts';

const WRITE = operation(600, 'write', { key: 1, value: 5 });
const READ = operation(700, 'read', { key: 1 }, 1);
const NO_FAILURE = { checker: 'none', shape: '', because: '' };

const historyOf = (parts: Partial<Reproduction>): Promise<readonly Op[]> =>
  withStore(async (store) => {
    const { run } = await runTest(scriptedPlan(parts), { store });
    return openRun(run ?? '', store).history().history;
  });

describe('operations', () => {
  test('begin at their times, with their clients', async () => {
    const history = brief(await historyOf({ operations: [READ, WRITE] }));
    expect(history.filter((line) => line.startsWith('invoke'))).toEqual(['invoke write 0 600', 'invoke read 1 700']);
    expect(history).toContainEqual(expect.stringMatching(/^ok read 1 70\d$/));
  });

  test('wait for a busy client without delaying other clients', async () => {
    // This write must wait until a leader is elected.
    const early = operation(0, 'write', { key: 1, value: 4 });
    const history = brief(
      await historyOf({ operations: [early, operation(1, 'read', { key: 1 }), { ...READ, atMs: 2 }] }),
    );
    expect(history.slice(0, 2)).toEqual(['invoke write 0 0', 'invoke read 1 2']);
    expect(history.findIndex((line) => line.startsWith('invoke read 0'))).toBeGreaterThan(
      history.findIndex((line) => line.startsWith('ok write 0')),
    );
  });

  test('stay open if the run ends first', async () => {
    const history = brief(await historyOf({ operations: [operation(0, 'write', { key: 1, value: 4 })], untilMs: 5 }));
    expect(history.filter((line) => line.startsWith('ok'))).toEqual([]);
  });
});

describe('faults', () => {
  const kill = (nodes: readonly string[]) => ({ atMs: 650, f: 'start-kill', value: { nemesis: 'kill', nodes } });

  test('happen at their times', async () => {
    const history = await historyOf({ operations: [WRITE], faults: [kill(['n2'])] });
    const [before, after] = history.filter(({ f }) => f === 'start-kill');
    expect(before).toMatchObject({ time: 650e6, value: { decision: { nodes: ['n2'] } } });
    expect(after).toMatchObject({ value: { bites: 1 } });
  });

  test('are healed at the end of the run', async () => {
    const history = await historyOf({ operations: [WRITE], faults: [kill(['n2'])] });
    expect(history.slice(-3).map(({ f }) => f)).toEqual(['heal-all', 'heal-kill', 'heal-all']);
  });

  test('are healed at the recorded time, if there is one', async () => {
    const parts = { operations: [{ ...READ, atMs: 900 }], faults: [kill(['n2'])], healAtMs: 800, untilMs: 1500 };
    const history = await historyOf(parts);
    const at = (f: string): number | undefined => history.find((op) => op.f === f)?.time;
    expect([at('heal-kill'), at('recovery-over')]).toEqual([800e6, 1500e6]);
    const { checkers } = await scriptedRun(scriptedPlan(parts));
    expect(checkers.liveness).toMatchObject({ valid: true });
  });
});

describe('the recovery', () => {
  // No leader exists at the healing, so the only request has no answer when the run ends.
  const duringElection = { operations: [{ ...WRITE, atMs: 2 }], healAtMs: 1, untilMs: 20 };
  const livenessOf = async (plan: ReproductionPlan) => (await scriptedRun(plan)).checkers.liveness;

  test('is not judged if it is shorter than --recovery', async () => {
    expect(await livenessOf(scriptedPlan(duringElection))).toBeUndefined();
  });

  test('is judged if it has its whole time, or if the failure is about it', async () => {
    const failure = { checker: 'liveness', shape: 'no-recovery', because: '' };
    expect(await livenessOf(scriptedPlan({ ...duringElection, failure }))).toMatchObject({ valid: false });
    expect(await livenessOf({ ...scriptedPlan(duringElection), recoverySeconds: 0.01 })).toMatchObject({
      valid: false,
    });
  });

  test('of a whole run lets the repaired system pass', async () => {
    const faults = { nemesis: 'partition,kill', nemesisIntervalSeconds: 1, timeLimitSeconds: 6, opTimeoutSeconds: 1 };
    const load = { nodes: 3, concurrency: '3', rate: 30, keyCount: 1, bug: ['answered-before-replication'] };
    const unserved = [];
    for (let seed = 1; seed <= 10; seed++) {
      const plan = planWith({ ...faults, ...load, seed });
      let history: readonly Op[] = [];
      await runTest(plan, { store: null, onHistory: (recorded) => (history = recorded) });
      const whole = toReproductionPlan({ plan, target: targetIn(plan) }, history, scriptedPlan().reproduction.failure);
      const { valid, checkers } = await scriptedRun({ ...whole, bug: null });
      expect(valid, `seed ${seed}`).toBe(true);
      if (checkers.liveness?.valid !== true) unserved.push(seed);
    }
    expect(unserved).not.toEqual([]);
  });
});

describe('messages', () => {
  const event = { afterMs: 600, from: 'c0', to: 'n1', name: 'command', fate: 'drop' } as const;
  const outcomeOf = async (messages: Reproduction['messages']) => {
    const parts = { operations: [WRITE], messages };
    const done = (await historyOf(parts)).find(({ type }) => type === 'ok');
    return [(await scriptedRun(scriptedPlan(parts))).counts, (done?.time ?? 0) / 1e6] as const;
  };

  test.each([
    ['drop', { messagesDropped: 1 }],
    ['duplicate', { messagesDuplicated: 1 }],
    ['delay', {}],
  ] as const)('%s applies to one message', async (fate, more) => {
    const none = { messagesDropped: 0, messagesDuplicated: 0 };
    const [without, took] = await outcomeOf([]);
    const [counts, takes] = await outcomeOf([{ ...event, fate, delayMs: 20 }]);
    expect(without).toMatchObject(none);
    expect(counts).toMatchObject({ ...none, ...more });
    // A client whose command is lost retries after a while.
    expect(takes - took).toBeGreaterThanOrEqual(20);
  });

  test('each event applies to the first matching message only', async () => {
    const { counts } = await scriptedRun(scriptedPlan({ operations: [WRITE], messages: [event, event] }));
    // The first attempt and its retry.
    expect(counts.messagesDropped).toBe(2);
  });
});

describe('reports an event that does not apply:', () => {
  const value = { nemesis: 'kill', nodes: ['n2'] };
  const message = { afterMs: 0, from: 'n1', to: 'n2', fate: 'drop' } as const;
  test.each<[string, Partial<Reproduction>, event: string, why: string]>([
    ['an unknown nemesis', { faults: [{ atMs: 1, f: 'start-x', value: { nemesis: 'x' } }] }, 'start-x', 'no nemesis x'],
    ['a malformed decision', { faults: [{ atMs: 1, f: 'start-kill', value: { nemesis: 'kill' } }] }, 'start-kill', ''],
    [
      'an unknown node',
      { faults: [{ atMs: 1, f: 'start-kill', value: { ...value, nodes: ['n9'] } }] },
      'start-kill',
      'no node n9',
    ],
    ['a message that is never sent', { messages: [{ ...message, name: 'gossip' }] }, 'gossip from n1 to n2', 'no such'],
    ['a malformed operation', { operations: [operation(500, 'read', null)] }, 'read of client 0', 'TypeError'],
  ])('%s', async (_what, parts, event, why) => {
    const { reproduction } = await scriptedRun(scriptedPlan(parts));
    expect(reproduction).toMatchObject({ failed: false, misfits: [expect.anything()] });
    expect(reproduction?.misfits[0]?.event).toContain(event);
    expect(reproduction?.misfits[0]?.why).toContain(why);
  });
});

test('gives the same result when it is repeated', async () => {
  const plan = scriptedPlan({ operations: [WRITE, READ] });
  expect(repeatable(await scriptedRun(plan))).toBe(repeatable(await scriptedRun(plan)));
});

/** Clients have the same events at the same times. Only the order of events at the same time may differ. */
test.each([
  ['raft', 'all'],
  ['locks', 'pause:clients'],
  ['quorum', 'packet,disk'],
])('a run of %s under %s is repeated by its reproduction', async (target, nemesis) => {
  const plan = planWith({ target, nemesis, timeLimitSeconds: 4, opTimeoutSeconds: 1 });
  const recorded = (one: typeof plan): Promise<readonly Op[]> =>
    withStore(async (store) => openRun((await runTest(one, { store })).run ?? '', store).history().history);
  const original = await recorded(plan);
  const clients = (history: readonly Op[]) =>
    history
      .filter(({ process }) => process !== 'nemesis')
      .filter((op) => op.type !== 'info' || op.error !== 'the client was closed')
      .map((op) => ({ ...op, index: 0 }))
      .sort((a, b) => Number(a.process) - Number(b.process));
  const [first, again] = [
    clients(original),
    clients(await recorded(toReproductionPlan({ plan, target: targetIn(plan) }, original, NO_FAILURE))),
  ];
  expect(first.length).toBeGreaterThan(100);
  // The end of a reproduction begins a few nanoseconds later. The precision -3 allows 500.
  expect(again).toEqual(first.map((op) => ({ ...op, time: expect.closeTo(op.time, -3) })));
});
