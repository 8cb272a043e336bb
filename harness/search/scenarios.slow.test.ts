/** Scenarios and patterns of files in whole runs of a program: verdicts and reproductions. */

import { expect, test } from 'vitest';
import type { Service } from '../../targets/target.ts';
import { toldFaults } from '../explain/faults.ts';
import { resolve } from '../plan/test.ts';
import { judgeRun } from '../runner/verdict/judge.ts';
import { firstFailure, follow, notebook, tinyRun } from '../testing/search/event-faults.ts';
import { assertApplicable } from './applicable.ts';
import { outcomeWith, outcomeWithAnyVictim } from './run-pool.ts';
import { shrink, toReproductionPlan } from './shrink.ts';

const scenarios = {
  'slow-then-off': ['disk:slow-sync+n1', 'wait 0.2', 'disk:lose-unsynced+n1', 'heal all', 'wait 0.3'],
  'in-turn': ['disk:slow-sync+n1', 'wait 0.2', 'heal disk', 'wait 2.5', 'disk:lose-unsynced+n1', 'heal all'],
  useless: ['kill:n1', 'pause:n1', 'wait 0.1'],
  'leader-down': ['kill:primaries', 'wait 0.1'],
  'wrong-files': ['disk:corrupt+n1+files=*.wal', 'wait 0.1'],
};
const system = (mode: Parameters<typeof notebook>[0]) => ({ ...notebook(mode), scenarios });
const nemesis = 'slow-then-off@0.2';

test('a mistake that needs the order is found, and its reproduction needs no scenario', async () => {
  const found = await firstFailure(system('trusts-fast-disk'), { nemesis }, 4);
  const shrunk = found && (await shrink(found, { budget: 3_000 }));
  if (found === undefined || shrunk === undefined) throw new Error('no run failed, or its reproduction did not');
  expect(shrunk.plan.nemesis).toBe('disk:slow-sync+n1,disk:lose-unsynced+n1');
  const { target } = await tinyRun(notebook('trusts-fast-disk'), {});
  await assertApplicable({ target, plan: shrunk.plan }, 'file');
  expect((await follow(shrunk.plan, target)).result.reproduction).toEqual({ failed: true, misfits: [] });
});

test('the same faults in turn do not find it', async () => {
  const { result } = await tinyRun(system('trusts-fast-disk'), { nemesis: 'in-turn@0.2', timeLimitSeconds: 7 });
  expect(result).toMatchObject({ valid: true, nemesis: { 'in-turn': { bites: 2 } } });
});

test('the correct protocol is valid, and the steps are told and repeated as ordinary faults', async () => {
  const run = await tinyRun(system('correct'), { nemesis });
  expect(run.result.valid).toBe(true);
  const told = toldFaults(run.history).map(({ text, fromNs }) => ({ text, fromNs }));
  expect(told.slice(0, 2).map(({ text }) => text)).toEqual([
    expect.stringMatching(/^n1 needs .* more per sync$/),
    'n1 loses power and its unsynced writes',
  ]);
  const plan = toReproductionPlan(run, run.history, { checker: 'linearizable', shape: '', because: '' });
  expect(toldFaults((await follow(plan, run.target)).history)).toMatchObject(told);
});

test.each([
  ['useless@0.2', 'useless (step 2, pause:n1: 0 events held back)'],
  ['in-turn@0.2', 'in-turn (the load ended before its last step: raise --time-limit'],
  ['wrong-files@0.2', 'step 1, disk:corrupt+n1+files=*.wal: *.wal matches no file of n1 that has data to damage'],
  ['disk:corrupt+n1+files=*.wal@0.4', '(*.wal matches no file of n1 that has data to damage)'],
])('a run with %s is unknown, and says why', async (name, because) => {
  const { result } = await tinyRun(system('correct'), { nemesis: name });
  expect(result).toMatchObject({
    valid: 'unknown',
    checkers: { nemesis: { because: expect.stringContaining(because) } },
  });
});

test('a pattern selects the files of a program', async () => {
  const { history } = await tinyRun(system('correct'), { nemesis: 'disk:corrupt+n1+truncated+files=sta*@0.4' });
  expect(toldFaults(history)[0]?.text).toMatch(/^n1 is killed, and a file of it is damaged \(state: everything after/);
});

test.each(['leader-down', 'disk:slow-sync+primaries'])('%s tests nothing if `status` finds no leader', async (name) => {
  const { plan, target, history } = await tinyRun(system('correct'), { nemesis: `${name}@0.2` });
  const service = { kind: 'service', status: async () => undefined } as unknown as Service;
  const asService = { ...resolve(plan, target), target: { ...target, run: () => service } };
  const report = { counts: {}, crashes: [], violations: [], isLeaderless: true };
  const { checkers } = await judgeRun(asService, history, report, new AbortController().signal);
  expect(checkers.nemesis).toMatchObject({ valid: 'unknown', because: expect.stringContaining('hit random nodes') });
});

test.each([
  ['kill:primaries', true],
  ['leader-down', 'unknown'],
])('%s is unknown without a leader, and %s in a campaign that has drawn it', async (name, valid) => {
  const { result } = await tinyRun(system('correct'), { nemesis: `${name}@0.2` });
  expect(result).toMatchObject({
    valid: 'unknown',
    checkers: { nemesis: { because: expect.stringMatching(/^kill:primaries hit random nodes.* Add a status/) } },
  });
  const drawn = outcomeWithAnyVictim(outcomeWith(result));
  expect([drawn.valid, 'nemesis' in drawn.problems, drawn.result?.valid]).toEqual([valid, valid !== true, valid]);
});
